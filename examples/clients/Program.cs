// SPDX-License-Identifier: BSD-3-Clause
//
// Prints the messages that have the User Property room=A, and a JSON value above 25.
// It also publishes one such message. Remove that in a worker, or each connection adds a job.
//
// Run "dotnet new console && dotnet add package MQTTnet", and replace Program.cs with this file.

using MQTTnet;
using MQTTnet.Protocol;

const MqttQualityOfServiceLevel qos = MqttQualityOfServiceLevel.AtLeastOnce;
var options = new MqttClientOptionsBuilder().WithTcpServer("127.0.0.1", 1883)
    .WithClientId("mqttnet-example").WithCleanStart(false).WithSessionExpiryInterval(uint.MaxValue).Build();
var client = new MqttClientFactory().CreateMqttClient();
client.ApplicationMessageReceivedAsync += received => {
    var message = received.ApplicationMessage;
    Console.WriteLine($"{message.Topic} {message.ConvertPayloadToString()}");
    return Task.CompletedTask;
};

while (true) { // MQTTnet does not reconnect
    try {
        if (!client.IsConnected) {
            var login = await client.ConnectAsync(options);
            if (login.ResultCode != 0) throw new Exception($"Login: {login.ResultCode}");
            var result = await client.SubscribeAsync("sensor/+/temperature?room=A&.value>25", qos);
            if ((int)result.Items.First().ResultCode >= 128) {
                Console.Error.WriteLine("The filter was refused");
                return 1;
            }
            await client.PublishAsync(new MqttApplicationMessageBuilder()
                .WithTopic("sensor/9/temperature").WithQualityOfServiceLevel(qos)
                .WithUserProperty("room", "A"u8.ToArray())
                .WithPayload("""{"value":30}""").Build());
        }
    } catch (Exception error) {
        Console.Error.WriteLine(error.Message);
    }
    await Task.Delay(1000);
}

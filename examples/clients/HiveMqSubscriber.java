// SPDX-License-Identifier: BSD-3-Clause
//
// Prints the messages that have the User Property room=A, and a JSON value above 25.
// It also publishes one such message. Remove that in a worker, or each connection adds a job.
//
// Add the dependency com.hivemq:hivemq-mqtt-client:1.4.0.

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;

public class HiveMqSubscriber {
    public static void main(String[] args) {
        var client = Mqtt5Client.builder().identifier("hivemq-example").serverHost("127.0.0.1").serverPort(1883)
                .addDisconnectedListener(context -> System.err.println(context.getCause()))
                .automaticReconnectWithDefaultConfig().buildBlocking();
        // SUBSCRIBED in place of ALL, or a callback of the subscription, needs ?filter/topic.
        client.toAsync().publishes(MqttGlobalPublishFilter.ALL,
                message -> System.out.println(message.getTopic() + " " + new String(message.getPayloadAsBytes())));
        client.connectWith().cleanStart(false).noSessionExpiry().send();
        try {
            client.subscribeWith().topicFilter("sensor/+/temperature?room=A&.value>25").qos(MqttQos.AT_LEAST_ONCE).send();
        } catch (Mqtt5SubAckException error) {
            System.err.println("The filter was refused");
            System.exit(1);
        }
        client.publishWith().topic("sensor/9/temperature").qos(MqttQos.AT_LEAST_ONCE)
                .userProperties().add("room", "A").applyUserProperties()
                .payload("{\"value\":30}".getBytes()).send();
    }
}

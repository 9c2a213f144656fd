// SPDX-License-Identifier: BSD-3-Clause
//
// A listener for each subscription with MQTT 3, for test_callbacks.py.
import org.eclipse.paho.client.mqttv3.*;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

public class Callbacks3 {
    public static void main(String[] args) throws MqttException {
        var client = new MqttAsyncClient("tcp://127.0.0.1:" + args[0], "java", new MemoryPersistence());
        client.connect().waitForCompletion();
        for (int i = 1; i < args.length; i += 2) {
            String name = args[i];
            String subscription = args[i + 1];
            IMqttMessageListener listener = (topic, message) -> {
                String real = subscription.startsWith("?") ? topic.substring(topic.indexOf('/') + 1) : topic;
                System.out.println(name + " " + real + " " + new String(message.getPayload()));
            };
            client.subscribe(subscription, 1, listener).waitForCompletion();
        }
    }
}

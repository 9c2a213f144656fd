// SPDX-License-Identifier: BSD-3-Clause
//
// A listener for each subscription with MQTT 5, for test_callbacks.py.
import org.eclipse.paho.mqttv5.client.*;
import org.eclipse.paho.mqttv5.client.persist.MemoryPersistence;
import org.eclipse.paho.mqttv5.common.*;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;

public class Callbacks5 {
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
            var properties = new MqttProperties();
            properties.setSubscriptionIdentifiers(java.util.List.of(0)); // route by topic; Paho 1.2.5 needs this list
            client.subscribe(new MqttSubscription(subscription, 1), null, null, listener, properties).waitForCompletion();
        }
    }
}

// SPDX-License-Identifier: BSD-3-Clause
//
// Prints the messages that have the User Property room=A, and a JSON value above 25.
// It also publishes one such message. Remove that in a worker, or each connection adds a job.
//
// Get the jar of org.eclipse.paho:org.eclipse.paho.mqttv5.client:1.2.5 from Maven Central, and run:
//
//   java -cp org.eclipse.paho.mqttv5.client-1.2.5.jar PahoSubscriber.java

import java.util.List;
import org.eclipse.paho.mqttv5.client.*;
import org.eclipse.paho.mqttv5.client.persist.MemoryPersistence;
import org.eclipse.paho.mqttv5.common.*;
import org.eclipse.paho.mqttv5.common.packet.*;

public class PahoSubscriber implements MqttCallback {
    static MqttAsyncClient client;

    public static void main(String[] args) throws MqttException {
        client = new MqttAsyncClient("tcp://127.0.0.1:1883", "paho-example", new MemoryPersistence());
        client.setCallback(new PahoSubscriber()); // a listener in subscribe() needs ?filter/topic
        client.setManualAcks(true); // or Paho acknowledges after a lost connection
        var options = new MqttConnectionOptions();
        options.setAutomaticReconnect(true);
        options.setCleanStart(false);
        options.setSessionExpiryInterval(4294967295L);
        client.connect(options).waitForCompletion();
    }

    public void connectComplete(boolean isReconnect, String server) {
        new Thread(this::subscribe).start(); // waiting in a callback can deadlock
    }

    void subscribe() {
        try {
            IMqttToken token = client.subscribe("sensor/+/temperature?room=A&.value>25", 1);
            token.waitForCompletion();
            if (token.getReasonCodes()[0] >= 128) {
                System.err.println("The filter was refused");
                System.exit(1);
            }
            var room = new MqttProperties();
            room.setUserProperties(List.of(new UserProperty("room", "A")));
            client.publish("sensor/9/temperature", new MqttMessage("{\"value\":30}".getBytes(), 1, false, room));
        } catch (MqttException error) {
            error.printStackTrace();
        }
    }

    public synchronized void messageArrived(String topic, MqttMessage message) throws MqttException {
        System.out.println(topic + " " + new String(message.getPayload()));
        if (client.isConnected()) client.messageArrivedComplete(message.getId(), message.getQos());
    }

    // Waits for messageArrived. Paho hangs if it reconnects earlier.
    public synchronized void disconnected(MqttDisconnectResponse response) {}

    public void mqttErrorOccurred(MqttException error) {
        error.printStackTrace();
    }

    public void deliveryComplete(IMqttToken token) {}
    public void authPacketArrived(int reasonCode, MqttProperties properties) {}
}

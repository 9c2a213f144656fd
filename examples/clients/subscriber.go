// SPDX-License-Identifier: BSD-3-Clause
//
// Prints the messages that have the User Property room=A, and a JSON value above 25.
//
// paho.mqtt.golang speaks only MQTT 3, so the broker needs "plugin_opt_mqtt3 filter". The program can filter by
// User Properties, but cannot read or publish them. Version 1.5.1 needs Go 1.24 or later.
//
//   go mod init example && go mod tidy && go run .

package main

import (
	"fmt"
	"log"

	mqtt "github.com/eclipse/paho.mqtt.golang"
)

const subscription = "sensor/+/temperature?room=A&.value>25"

func onMessage(_ mqtt.Client, message mqtt.Message) {
	fmt.Println(message.Topic(), string(message.Payload()))
}

func onConnect(client mqtt.Client) {
	token := client.Subscribe(subscription, 1, nil) // a callback here needs $share/?filter/topic
	if token.Wait(); token.Error() != nil {
		log.Print(token.Error())
	}
	for _, code := range token.(*mqtt.SubscribeToken).Result() {
		if code >= 128 {
			log.Fatal("The filter was refused")
		}
	}
}

func main() {
	options := mqtt.NewClientOptions().AddBroker("tcp://127.0.0.1:1883")
	options.SetClientID("go-example").SetCleanSession(false)
	// Without a default handler, the whole connection can stop after 20 messages. Add any routes before Subscribe.
	options.SetDefaultPublishHandler(onMessage)
	options.SetOnConnectHandler(onConnect)
	if token := mqtt.NewClient(options).Connect(); token.Wait() && token.Error() != nil {
		log.Fatal(token.Error())
	}
	select {}
}

// SPDX-License-Identifier: BSD-3-Clause
//
// A callback for each subscription, for test_callbacks.py.
package main

import (
	"fmt"
	"log"
	"os"
	"strings"

	mqtt "github.com/eclipse/paho.mqtt.golang"
)

func callback(name string, hasPrefix bool) mqtt.MessageHandler {
	return func(_ mqtt.Client, message mqtt.Message) {
		topic := message.Topic()
		if hasPrefix {
			topic = strings.SplitN(topic, "/", 2)[1]
		}
		fmt.Println(name, topic, string(message.Payload()))
	}
}

func main() {
	client := mqtt.NewClient(mqtt.NewClientOptions().AddBroker("tcp://127.0.0.1:" + os.Args[1]))
	if token := client.Connect(); token.Wait() && token.Error() != nil {
		log.Fatal(token.Error())
	}
	for i := 2; i < len(os.Args); i += 2 {
		name, subscription := os.Args[i], os.Args[i+1]
		client.Subscribe(subscription, 1, callback(name, subscription[0] == '?')).Wait()
	}
	select {}
}

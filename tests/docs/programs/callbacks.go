// SPDX-License-Identifier: BSD-3-Clause
//
// A callback for each subscription, for test_callbacks.py. That of topic?filter is added for the bare topic.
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
	options := mqtt.NewClientOptions().AddBroker("tcp://127.0.0.1:" + os.Args[1])
	client := mqtt.NewClient(options.SetClientID("callbacks").SetCleanSession(false))
	handlers := map[string]mqtt.MessageHandler{}
	for i := 2; i < len(os.Args); i += 2 {
		name, subscription := os.Args[i], os.Args[i+1]
		if mark := strings.Index(subscription, "?"); mark > 0 {
			client.AddRoute(subscription[:mark], callback(name, false))
		} else {
			handlers[subscription] = callback(name, mark == 0)
		}
	}
	if token := client.Connect(); token.Wait() && token.Error() != nil {
		log.Fatal(token.Error())
	}
	for i := 3; i < len(os.Args); i += 2 {
		client.Subscribe(os.Args[i], 1, handlers[os.Args[i]]).Wait()
	}
	select {}
}

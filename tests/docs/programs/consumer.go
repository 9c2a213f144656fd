// SPDX-License-Identifier: BSD-3-Clause
//
// Uses Paho as Telegraf's MQTT input does: a route for each topic, no default handler, and no UNSUBSCRIBE.
package main

import (
	"flag"
	"fmt"
	"log"

	mqtt "github.com/eclipse/paho.mqtt.golang"
)

func printRow(_ mqtt.Client, message mqtt.Message) {
	fmt.Println("row", message.Topic(), string(message.Payload()))
}

func main() {
	server := flag.String("server", "", "the broker's URL")
	id := flag.String("client_id", "", "the client identifier")
	isPersistent := flag.Bool("persistent_session", true, "keep the session")
	flag.Parse()

	client := mqtt.NewClient(mqtt.NewClientOptions().AddBroker(*server).SetClientID(*id).SetCleanSession(!*isPersistent))
	topics := map[string]byte{}
	for _, topic := range flag.Args() {
		client.AddRoute(topic, printRow)
		topics[topic] = 1
	}
	if token := client.Connect(); token.Wait() && token.Error() != nil {
		log.Fatal(token.Error())
	}
	client.SubscribeMultiple(topics, printRow).Wait()
	fmt.Println("subscribed")
	select {}
}

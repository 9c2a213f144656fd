// SPDX-License-Identifier: BSD-3-Clause
//
// Prints the messages that have the User Property room=A, and a JSON value above 25.
// It also publishes one such message. Remove that in a worker, or each connection adds a job.
//
// Run "cargo init && cargo add rumqttc", and save this file as src/main.rs.
// The program acknowledges messages before it handles them, so as a worker it can lose jobs.

use rumqttc::v5::mqttbytes::v5::{Packet, PublishProperties, SubscribeReasonCode};
use rumqttc::v5::mqttbytes::QoS;
use rumqttc::v5::{Client, Event, MqttOptions};
use std::{error::Error, thread, time::Duration};

fn main() -> Result<(), Box<dyn Error>> {
    let mut options = MqttOptions::new("rust-example", "127.0.0.1", 1883);
    options.set_clean_start(false).set_session_expiry_interval(Some(u32::MAX));
    options.set_max_packet_size(Some(268_435_455)); // or a message above 10 KB blocks the session
    let (client, mut connection) = Client::new(options, 10);
    for event in connection.iter() {
        match event {
            Ok(Event::Incoming(Packet::ConnAck(_))) => {
                client.subscribe("sensor/+/temperature?room=A&.value>25", QoS::AtLeastOnce)?;
            }
            Ok(Event::Incoming(Packet::SubAck(answer))) => {
                if !matches!(answer.return_codes[0], SubscribeReasonCode::Success(_)) {
                    return Err("The filter was refused".into());
                }
                let room = PublishProperties { user_properties: vec![("room".into(), "A".into())], ..Default::default() };
                client.publish_with_properties("sensor/9/temperature", QoS::AtLeastOnce, false, r#"{"value":30}"#, room)?;
            }
            Ok(Event::Incoming(Packet::Publish(message))) => {
                println!("{} {}", String::from_utf8_lossy(&message.topic), String::from_utf8_lossy(&message.payload));
            }
            Ok(_) => {}
            Err(error) => {
                eprintln!("{error}");
                thread::sleep(Duration::from_secs(1)); // the next round reconnects
            }
        }
    }
    Ok(())
}

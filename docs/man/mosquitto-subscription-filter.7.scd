mosquitto-subscription-filter(7) "" "Mosquitto"

# NAME

mosquitto-subscription-filter - the filter language of MQTT subscriptions

# SYNOPSIS

_topic-filter_?_key_=_value_&_key_>_value_...++
_topic-filter_?sql:_condition_++
_topic-filter_?tag:_tag_||_tag_...++
_topic-filter_?_option_&_option_&_expression_++
?_filter_/_topic-filter_

# DESCRIPTION

A client that subscribes to _topic-filter_?_expression_ gets only the messages that satisfy the expression. The expression can read the
payload, the User Properties of MQTT 5, and system attributes:

```
home/+/climate?.humidity>80
sensor/+/temperature?location=roomA&value>25
orders/+/created?sql:amount > 100 AND region = 'BEIJING'
orders/+/created?tag:PAID||SHIPPED
zigbee2mqtt/%2B?every:1m&changed:.temperature
```

This page is a summary; FILES names the references. *mosquitto_filter*(1) tests expressions without a broker.

MQTT allows *#* and *+* only as whole levels of a topic. In an expression, and directly before the *?*, write *%23* for # and *%2B* for +.
Write *%3F* for a question mark in the topic. MQTT 3 clients can use filters only with *plugin_opt_mqtt3 filter*.

Many clients drop a message if its topic does not match the text of a subscription. For them, write the filter as a prefix, as in
*?.value>25/sensor/#*. Messages then arrive with the same prefix before their topic, here *?.value>25/sensor/1*. Write *%2F* for a slash in
such a filter. The topic filter after it needs no escapes. A client can have several prefixes on one topic filter.

A third spelling has the expression in a share name: *$share/?*_expression_*/*_topic-filter_ is the same subscription as
_topic-filter_*?*_expression_. There too, write *%2F* for a slash in the expression.

# FIELDS

*.name*, *.list[0].name*, *.list[\*]*
	A field of a JSON, Protobuf or Sparkplug payload. *[\*]* stands for any element of a list.
*$payload*
	The whole payload, such as a bare number or word.
*name*
	A User Property. If a message has several of this name, key-value reads them all, and SQL the last.
*name[\*]*
	In SQL, any of them, as in *zone[\*] IN ('a','c')*. It takes comparisons with a literal, IN, LIKE, CONTAINS, STARTSWITH and ENDSWITH.
	With *<>* or NOT, the test passes only if none of the values matches.
*$topic*, *$topic[*_n_*]*, *$qos*, *$retain*, *$payload_bytes*, *$content_type*, *$response_topic*, *$correlation_data*
	System attributes.

# EXPRESSIONS

_field_=_value_&_field_>_number_
	The key-value dialect. All clauses must hold. The operators are *= != < <= > >=*. Values have no quotes.
*sql:*_condition_
	A condition as in a WHERE clause, with AND, OR, NOT, IN, BETWEEN, LIKE, IS NULL and arithmetic. Strings have single quotes.
	Inside *ANY(*_condition_*)*, each *[\*]* is the same element. One element is enough; to test all, write *NOT ANY(*_what is forbidden_*)*.
*tag:*_tag_||_tag_
	The User Property TAGS equals one of the tags.

A comparison with a missing or unreadable field is unknown, and does not hold. In SQL, *IS* [*NOT*] *TRUE*, *FALSE* or *UNKNOWN* tests the
result of a condition. Rules and *becomes* refuse these tests.

*sql:(.amount > 100) IS NOT FALSE*
	Also delivers the messages that the condition cannot read. With a misspelt field, that is every message.
*sql:(.amount > 100) IS UNKNOWN*
	Delivers only those messages.

SQL has these functions of one field:

*LOWER*, *UPPER*, *LENGTH*, *FLOOR*
	Its text in lower or upper case, its number of characters, and its number rounded down. FLOOR also accepts EPOCH or AGE.
*NUMBER*
	Its number, which can have a unit or a decimal comma, as in *-43dBm* and *21,5*. The unit is ignored. *1,250* is unknown, because the
	comma may separate thousands.
*NUMBER_COMMA*
	Like NUMBER, but a comma is always a decimal comma, also in *2,950 V*.
*AGE*
	The seconds since the time in the field, as in *AGE(.time) < 300*. That is an ISO 8601 time with a zone, a time as Go prints it, or a
	number since 1970.
	An uptime gives a wrong age. Queued messages are not tested again, and nothing happens when time passes: see *silent:*.
*EPOCH*
	The seconds from 1970 until that time. It is implied in *.created >= '2027-01-01'*.

# DELIVERY OPTIONS

Delivery options say which of the matching messages arrive, and when. Put them before the expression, and join them with *&*. Each topic has its own
state. Commas separate fields. A time is a whole number and a unit: *90s*, *5m*, *2h*, *7d*.

*every:*_time_
	The first message at once, and then the newest one of each interval.
*changed*, *changed:*_fields_
	Only messages that differ from the last one that arrived.
*becomes*, *becomes:*_time_
	One message when the expression becomes true, or has been true for this time.
*silent:*_time_
	The last message, when none has followed in this time. Nothing else arrives.
*spike:*_field_*:*_number_
	Drops a single reading that jumps by more than this.
*get:*_fields_
	Only these values, in place of the payload.

These options refine them:

*by:*_number_
	A dead band for *changed:*, or hysteresis for *becomes*.
*except:*_fields_
	*changed* ignores these fields.
*mean:*_fields_, *min:*_fields_, *max:*_fields_
	*every* writes the results of its interval into these fields.
*only:*_fields_
	*every* throttles only changes of these fields.
*partial*
	For *every* and *becomes*, if the fields come in separate messages.
*per:*_fields_
	Keeps state for each value of these fields, in place of each topic.
*refresh:*_time_
	*changed* and *becomes* let a repeat through after this time.
*skip:first*
	*becomes* waits for a message without the alarm. Never use it for leaks or smoke.
*unless:*_fields_, *unless:changed:*_fields_
	*every* and *changed* let a message through at once if one of these fields is set, or has changed.

# PROTOBUF

An entry in *formats* of the *config_file* gives topics a Protobuf type. _how-to/protobuf.md_ has an example; this section is the reference.

```
{"topic": "fleet/+/up", "format": "protobuf", "schema": "fleet.desc", "message": "fleet.Report"}
```

The schema is the output of *protoc --include_imports --descriptor_set_out*. A relative path begins in the folder of the *config_file*.
It can use proto2, proto3, and the editions 2023 to 2026. Overlapping Protobuf entries, groups, DELIMITED encoding and later editions are
refused, and so is a schema that lacks the message or an import that it needs. A Sparkplug entry wins on Sparkplug's topics.

_reference/limits.md_ has the limits of a schema.

SIGHUP reads the schemas again. If one is refused, all old settings stay. Queued and deferred messages are read with the schema in force.
All brokers of a cluster need the same schemas.

## Values

Payloads are delivered unchanged, except by *get:*. *$payload* is the raw bytes. Paths and *get:.* read the following JSON, which is
not ProtoJSON. The order of its members may change in later versions.

Names
	As in the _.proto_, without camel case, *json_name* or the names of oneofs. Unknown fields and extensions are skipped.
An unsent field without presence
	Zero, *""*, *false*, the enum value 0, *[]* or *{}*. It is never NULL while its parent exists. Presence follows each field's file and
	features. In proto3, only messages, *optional* fields and members of a oneof have it.
An unsent field with presence
	Its declared default, or else missing. The defaults of bytes and of members of a oneof are ignored.
Enums
	The first name of the value. A value without a name is its number, also in a closed enum, where receivers read the default instead.
Integers
	Exact and without quotes, also with 64 bits.
float, double
	The shortest decimal form, or *"NaN"*, *"Infinity"* or *"-Infinity"*.
bytes, string
	Bytes are standard base64 with padding. In a string, invalid UTF-8 becomes U+FFFD.
Lists and maps
	A list joins its packed and unpacked pieces. A map is an object, in an order that does not depend on the sender's.
Timestamp, Duration
	ISO text in UTC with 0, 3, 6 or 9 decimals, and a number of seconds. Both are objects with *seconds* and *nanos* if their nanos are
	invalid. So is a Timestamp outside the years 1 to 9999.
Other well-known types
	Struct, Value, ListValue and wrappers are the JSON values that they hold. Any and FieldMask are ordinary messages.

## Special payloads

A field that is sent twice
	The last scalar, map key or member of a oneof counts, and submessages merge. A *write* rule denies the message if it reads such a field,
	anything inside it, or either member of the oneof. *get:.* may repeat the key, and shows a displaced value as null.
An empty payload
	A message with nothing sent, for conditions, rules and *get:*, whether it is retained or not. A copy that leaves with the retain flag
	stays empty. So does a deletion in which the field of *get:* is missing; it is not held back. A deletion still ends the state of its
	topic, so *becomes* fires only if it also reads *$payload* or *$payload_bytes*.
A payload that cannot be decoded
	All its paths are unknown, even for IS NULL. Filters without a truth test hold it back, as does *get:*, and rules deny it.

These payloads cannot be decoded:

- JSON objects, damaged bytes and groups;
- a known field with another wire type, or a missing required field;
- varints that libraries read differently: a bool of more than four bytes, a tag or length of more than five, and a 32-bit integer or
  enum of six to nine;
- a value that is sent twice within one map entry, or within a well-known type that has its own JSON;
- more than 64 levels of messages;
- a payload or JSON longer than *plugin_opt_max_payload_bytes*, or one that makes the decoder visit eight times as many fields.

A later version may read a payload that cannot be decoded today.

Delivery options work as for JSON. *changed* without fields compares bytes, and *changed&get:.* compares values. *partial* takes an unsent zero
as a value. *mean:*, *min:* and *max:* deliver single samples.

## The schema check

A filter, default filter or rule is checked if its topic filter lies within one Protobuf entry, and overlaps no Sparkplug entry. The check
never changes what is delivered. It notes up to five of these mistakes:

- unknown fields and enum names;
- an enum's aliases, its numbers that have a name, and *<* or *>* on an enum;
- lists, maps, messages and single values that are mistaken for each other;
- IS NULL on a field that is never missing;
- bytes that are not base64, or look like twelve or more hexadecimal digits;
- LIKE, CONTAINS, STARTSWITH or ENDSWITH on bytes;
- a number or Duration that is compared with a word, such as *0x1F* or *5s*;
- a bool or Timestamp as a number.

It also notes *mean:*, *min:* and *max:*. Map keys, the content of a Struct and enum numbers without a name get no note. With
thousands of names in a type, the check can end early, so that it does not pause the broker.

The check runs at SUBSCRIBE, in *testFilter* and *testRules* of the control API, and in *mosquitto_filter*(1). A rule gets a warning,
which each SIGHUP repeats. After a start or a change of a schema, each distinct subscribed filter is checked again, up to about 100 notes.
The log has all of these, and says how many other subscriptions do not fit.
Notes go to the log and to *listNotes*. A client gets those on its own SUBSCRIBE only with *plugin_opt_notes messages*.

# ERRORS

If an expression is not valid, only that subscription fails, with the SUBACK reason code 0x87. The broker's log and *mosquitto_filter
check --subscription* say why, and where in the string. A client gets the reason too, if it first subscribes to
_$SYS/broker/subscription-filter/refused/<client id>_.

# FILES

The manual is in _/usr/share/doc/mosquitto-subscription-filter/docs/_.
Its index is _README.md_. _reference/language.md_ defines every expression,
_reference/options.md_ every delivery option, and _reference/limits.md_ has the limits.

# SEE ALSO

*mosquitto_filter*(1), *mosquitto-subscription-filter.conf*(5), *mosquitto*(8)

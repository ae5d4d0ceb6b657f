// Package codecs has the Goka codecs of the topics that applications write or read, and the JSON that the service
// publishes: [NativeEvent], [Summary], [Notification] and [Totals]. The names that the manual and the examples
// show are stable. The other names, and the packages below this one, can change in any release.
//
// Each of those packages turns one kind of bytes into the types of package model:
//
//	input        the records of the input and of sources, and the profiles that map them
//	changeevent  the envelopes of change data capture tools
//	schemas      Avro and Protobuf with a schema registry
//	samples      files of records, and exports of databases
//	stored       the messages of the internal topics, whose schema is deliverystat.proto
package codecs

// Package input turns a [Record] into a [Decoded] event. A [Profile] maps other field names and statuses to the
// native event, and configures a [Decoder]. The names of its files begin with "profile".
//
// # Decoding
//
// flat.go reads a flat JSON object in one pass. Any other value goes through envelope.go, which recognizes outbox
// rows, change events and CloudEvents. The fields are collected first and then validated by check.go, in the
// same way for every format.
//
// [Projector] and [Selection] are fast paths that skip the members which a profile cannot read.
// They are meant for deserializers, such as package schemas; a [Decoder] alone has the same outcomes.
//
// Decoding never returns an error for the content of a record, so no record can stop the stream.
// The [Outcome] is an event, ignored, or rejected with a [model.Reason] from a closed set. Decoding never
// panics, takes time linear in the size of the record, and retains no reference to it. No number
// passes through a float64. Whether an event is plausible for its delivery is decided in package counting.
//
// # Events
//
// This section and the next four have the rare cases that docs/reference leaves out.
//
//   - If an object has a key twice, the last value counts.
//   - A filter's path is looked up in the event, and then in the objects around the event.
//   - A time that a daylight saving transition repeats or skips has the offset from before the transition.
//   - A promised or start time may also be a date of Protobuf, Avro or Debezium. A promised day ends at 23:59:59.999.
//     0001-01-01T00:00:00Z and 0000-00-00 are absent times.
//   - A record with several events is unreadable if its events times the bytes of its key and headers exceed 64 MiB,
//     or if its delivery IDs times the bytes of their event do.
//   - An outbox record without a delivery ID takes the ID from its key. In a source, that needs the router's headers or
//     --events-format=debezium-outbox.
//   - A changed row is an outbox row if it has a column payload, and either has aggregateid or has no delivery ID. The
//     event is payload, as JSON or text. Missing fields come from the columns id, aggregateid, occurred_at or timestamp,
//     and from those of the dimensions and the order ID, but never from status. Without a sequence, the log position
//     is used. Inserts and snapshot reads are events, and updates and deletes are ignored.
//
// # Marks of statuses
//
//   - If no outcome is marked as successful, an outcome is a failure if its name has FAIL, CANCEL or the like, if it is a
//     return, or if it has successful: false.
//   - A list successful that has an outcome replaces the inherited marks. A list of live statuses only adds to them.
//   - The default returns are RETURNING, RETURNED, and the names with TO_SENDER or with the word RTO or RTS.
//   - The default failed attempts have FAIL, ATTEMPT, UNDELIVER, UNSUCCESS, NOT_DELIVERED, NOT_HOME, MISSED or ABSENT in
//     their names, unless the status is final, or its name also has CANCEL, RETURN, RTO or RTS.
//   - A status cannot be both successful and a return. A failed attempt or a final status cannot be protected.
//   - Names and aliases match in any spelling, but two names that differ only in spelling must each match exactly.
//
// # Attributes
//
//   - With a list of paths, a null clears the value if no other path has a value. With a join, a null in any part does.
//   - Protobuf has no null, so a Protobuf event clears nothing. Neither does a value that a change stream did not send,
//     such as Debezium's placeholder for an unchanged large column. With Oracle and AWS DMS, that includes a null that
//     the previous row has too.
//   - deliverystat_clear may also be a JSON array, and a value in the same event wins. A Go producer calls
//     codecs.ClearNamedAttributes.
//   - In a native event, a member named attributes is ignored. An attribute with an invalid name is dropped, and so are
//     those after the eighth, in alphabetical order. Invalid values are reported as the field attributes.
//
// # Change streams
//
//   - An update without a status is ignored, unless it sets a promised time or a start time, or clears a soft delete.
//     Then it is rejected, like an unknown operation. Statements, schema changes, heartbeats and transaction markers
//     are ignored.
//   - Without a profile, an updated_at before the commit time moves up to one minute towards it, because a transaction
//     can commit after one that began later.
//   - In commit order, a closed row keeps its own time if it is inserted over an hour after that time. It also does if
//     it is updated over seven days after that time, and the previous row does not show a live status.
//   - Without the previous row, an update that keeps the terminal status is recognized only within --remember-endings.
//   - A flattened MongoDB update counts as a replacement, because it does not say which of the two it was. A field that a
//     replacement lacks is null, unless a pre-image shows that the previous document lacked it too.
//   - A looked-up MongoDB document may be newer than its change, and updateDescription cannot correct array elements.
//
// # Deletes
//
//   - If the record key is the delivery ID, a delete applies even if a filter on a column excludes the deleted row.
//     With any other key, several rows may have that ID, so the delete of a filtered or closed row ends no live delivery.
//   - A tombstone counts as a delete if its key is the delivery ID, and the profile does not filter by table or operation.
//   - If a delete has only the key, Debezium fills the other NOT NULL columns with 0, "" or a time in 1970. Such a delete
//     has an effect only if the delivery is live.
//   - With a status for deleted, the delivery gets that status at the commit time, or else at about the time of the record.
//   - If the profile has no section event, a Debezium delete removes the delivery if the key is the delivery ID and the
//     table is no outbox. Commit order stays off, but the commit time orders the delete against the events of other
//     topics. A later insert in the delete's own topic undoes the delete, whatever time the row has. A truncation then
//     raises events_lost too, unless the name of the table or topic contains "outbox".
//   - delete_ignored appears a minute after the delete, and its count can be too low.
//   - A soft delete changes no closed delivery, also after a closing by hand. A removed delivery stays removed after a
//     keep-alive, and after a record without any field of removed, such as a scan from another source.
//
// # Invariants
//
//   - [Decoder.Reading] must not change between releases, or an upgrade raises profile_changed.
//   - An event of the input means the same without the records before it. Only a source's decoder may skip a
//     tombstone because of what its changeevent.Trace remembers.
//   - A new format usually needs only a profile. A new envelope starts in decode.go and envelope.go. Each
//     member that it reads must be in selection.go, or Avro sources omit the member. A member that identifies
//     the envelope belongs in projection.go, the fast path of sources.
package input

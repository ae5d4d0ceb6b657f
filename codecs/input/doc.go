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
// # Invariants
//
//   - [Decoder.Reading] must not change between releases, or an upgrade raises profile_changed.
//   - An event of the input means the same without the records before it. Only a source's decoder may skip a
//     tombstone because of what its changeevent.Trace remembers.
//   - A new format usually needs only a profile. A new envelope starts in decode.go and envelope.go. Each
//     member that it reads must be in selection.go, or Avro sources omit the member. A member that identifies
//     the envelope belongs in projection.go, the fast path of sources.
package input

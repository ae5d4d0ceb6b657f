// Package codecs defines the data model of deliverystat and its encodings. The prefix of a file
// name is its subject:
//
//	model_    the types that all packages share: [model.Event], [model.Status], [model.Lifecycle], [model.Row], [model.Counts], [model.Position]
//	input_    the [input.Decoder], which turns a [input.Record] into a [input.Decoded] event
//	profile_  the [input.Profile], which maps other field names and statuses to the native event
//	stored_   the Protobuf messages of the internal topics; deliverystat.proto is their schema
//	output_   the JSON that the service publishes: native events and summaries
//	goka_     codecs for Goka applications
//
// # Decoding
//
// input_flat.go reads a flat JSON object in one pass. Any other value goes through
// input_envelope.go, which recognizes outbox rows, change events and CloudEvents. The fields are
// collected first and then validated by input_check.go, in the same way for every format.
//
// [input.Projector] and [input.Selection] are fast paths that skip the members which a profile cannot read.
// They are meant for deserializers, such as package schemas; a [input.Decoder] alone has the same outcomes.
//
// Decoding never returns an error for the content of a record, so no record can stop the stream.
// The [input.Outcome] is an event, ignored, or rejected with a [model.Reason] from a closed set. Decoding never
// panics, takes time linear in the size of the record, and retains no reference to it. Times are
// Unix nanoseconds, and no stored number passes through a float64. Whether an event is plausible
// for its delivery is decided in package processors.
//
// # Compatibility
//
// Stored messages of older releases still decode (see the golden bytes in testdata), and fields
// added by later releases are skipped. An unknown format version is an error. The bytes of rows
// and tallies are not a public contract.
//
// # Invariants
//
//   - input.Decoder.Reading must not change between releases, or an upgrade raises profile_changed.
//   - An event of the input means the same without the records before it. Only a source's decoder may skip a
//     tombstone because of what its changeevent.Trace remembers.
//   - A new format usually needs only a profile. A new envelope starts in input_decode.go and
//     input_envelope.go. Each member that it reads must be in input_selection.go, or Avro sources omit the
//     member. A member that identifies the envelope belongs in input_projection.go, the fast path of sources.
package codecs

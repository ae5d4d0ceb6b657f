// Package deadletters reads the records that the processors rejected, and replays selected ones
// to the input.
//
// A dead letter is the rejected record with additional headers (see [deliverystat/processors]).
// A replay removes those headers, except for the one that settles the event in the ledger. The
// dead letter stays in its topic. Replaying it twice produces a duplicate event, which counts once.
//
// # What a replay sends
//
//   - A record goes only to its key's partition of the input, or to its original partition of a topic in --sources.
//   - Late events and replacements are skipped. So are events that have been counted meanwhile, if the table can be
//     read, and records whose event time is a timestamp that the topic would not keep.
//   - A live event from the future is skipped if a later record has closed its delivery, unless its time was corrected.
//     That check decodes the events with the profiles and the schema registry, and reads the table. If either fails,
//     the event is sent unchecked, with a note, which a dry run prints too. If the processors do not advance for a
//     minute, the check uses the closings that they have counted, with the same note.
package deadletters

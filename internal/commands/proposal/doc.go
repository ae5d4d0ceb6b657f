// Package proposal infers a profile from sample events.
//
// A [Sample] collects the values of every field of the events, their envelopes and their records,
// by path (fields.go). roles.go picks the delivery ID, status and event time by conventional field
// names and by how the values behave: a status has few values and changes within a delivery, a
// delivery has several events, and time increases. parts.go finds IDs and statuses of two fields,
// and filters.go the records that are not status changes. order.go sorts the events of each
// delivery by time, and statuses.go infers the order of the statuses and which are terminal.
// words.go holds the English and Korean vocabulary, which evidence overrules. write.go writes the
// profile, with its reasons as comments.
//
// If two fields are plausible, the profile uses one and names the other in a comment; nothing is
// chosen silently. replay.go then counts the sample with the profile, and asks about every sign
// that the counts are wrong.
package proposal

// Package proposal infers a profile from sample events.
//
// A [Sample] (sample.go) has the values of every field (fields.go) of the events, their envelopes and their records.
// collect.go and envelopes.go find those values.
// roles.go and times.go pick the delivery ID, status and event time by how the values behave: a status has few
// values and changes within a delivery, and time advances. parts.go finds IDs and statuses of two fields,
// filters.go the records that are no status changes, and statuses.go which statuses end a delivery.
// changes.go finds what a change stream holds, and removals.go the records that remove a delivery.
// attributes.go finds the attributes. readings.go finds how the other times can be read, and closings.go and
// schedule.go which of them are the closing, the promise and the start; promises.go counts the sample with each.
//
// The vocabulary in words.go only suggests. write.go writes each decision with its evidence, or with a question,
// and replay.go counts the sample with the result. given.go keeps the paths of a profile that answers those questions,
// and doubts.go asks about paths.
package proposal

// Package proposal infers a profile from sample events. A profile tells the decoder which fields of a record hold the
// delivery ID, the status and the times, and which statuses end a delivery.
//
// Where the evidence is weak, the proposal counts the event and asks: a wrong count is visible, but an ignored event is
// not. A further rule needs a real input that is silently wrong without it.
//
// The package uses these terms:
//
//   - A field is a path in the records. A row is one event of the sample, with the values of its fields.
//   - A role is what a field means to the profile, such as the delivery ID, the status or the event time.
//   - A reading is one way to interpret a field as a time, for example as an instant, a whole day or a time slot.
//   - A stage is the step of a delivery that the words of a status suggest, such as PICKED_UP for "collected".
//   - A question is a comment in the proposed profile that starts with "?". The user answers by editing the profile.
//   - The given profile is such an edited profile, which the user passes to the next run with --profile.
//
// [Propose] (proposal.go) reads a file or a topic. If the records do not all fit, sampler.go keeps whole deliveries by
// the hash of their IDs (sampleids.go), and adds the records with rare values (samplerare.go).
//
// A [Sample] (sample.go) holds the values of every field (fields.go) of the events, their envelopes and their records.
// collect.go and envelopes.go extract the values, and batches.go splits lists of events. The decisions follow:
//
//   - roles.go and times.go pick the delivery ID, the status and the event time by how the values behave: a status has
//     few values and changes within a delivery, and the event time advances.
//   - behavior.go tests an ID or a status whose name leaves a doubt, and compares it with its alternatives.
//   - topics.go unites the fields of a lifecycle that is spread over several topics.
//   - misfits.go keeps a few faulty records from shaping the profile.
//   - parts.go finds IDs and statuses that consist of two fields.
//   - filters.go and kinds.go find the records that are not status changes, and statuses.go the statuses that end a
//     delivery. rank.go orders the statuses.
//   - changes.go finds the kind of table behind a change stream, and removals.go the records that remove a delivery.
//   - attributes.go finds the dimensions and the order ID, and namedattributes.go offers the other attributes.
//     couriers.go finds the courier.
//   - readings.go finds the readings of the other times. closings.go and schedule.go decide which readings are the
//     closing time, the promise and the start. promises.go counts the sample with each candidate for the promise.
//
// The field names and status names in words.go only suggest a decision. write.go, writetimes.go and writestatuses.go
// write each decision with its evidence or with a question, and replay.go counts the sample with the resulting profile.
// doubts.go asks about paths, and meanings.go about statuses.
//
// given.go and section.go read the given profile, and givenfields.go finds its paths in the sample. keep.go,
// keepfilters.go and keepstatuses.go keep its answers. stored.go has the comments that are read back.
//
// # Evidence
//
//   - The delivery ID repeats with different statuses. Of two IDs that correspond one to one, the ID in more events wins.
//   - Parcels replace orders if several values within one order each take the same steps. A value that only follows an
//     unfinished or failed one is a retry. The ID is in doubt if the values always move together, or if the divided ID
//     is not that of an order.
//   - Deliveries move on from a live status. Of two statuses, the one that comes first in most deliveries ranks lower.
//   - A terminal status is named like an end, and deliveries stay in it.
//   - The zone is a constant offset from the record timestamps or commit times.
//   - The order of day and month follows from a day above 12, or from the record timestamps.
//   - A filter ignores only records that have no ID, have no status, or are named like noise.
//   - The closing time comes with a terminal status, and precedes the event time.
//   - The start is named like one, and work rarely begins earlier.
//   - Successful statuses and attributes go by their names. An attribute also needs several values.
package proposal

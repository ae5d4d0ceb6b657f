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
//     linkedids.go finds the field in which one topic has the IDs of another.
//   - loadingtimes.go tells the time of an event from that of its loading. wholedays.go and ties.go order the events
//     whose times do not.
//   - misfits.go keeps a few faulty records from shaping the profile.
//   - parts.go finds IDs and statuses that consist of two fields.
//   - filters.go and kinds.go find the records that are not status changes, and statuses.go the statuses that end a
//     delivery. rank.go orders the statuses.
//   - changes.go finds the kind of table behind a change stream, and removals.go the records that remove a delivery.
//   - dimensions.go finds the dimensions and the order ID, and attributes.go offers the attributes.
//     couriers.go finds the courier.
//   - readings.go finds the readings of the other times. closings.go and schedule.go decide which readings are the
//     closing time, the promise and the start. promises.go counts the sample with each candidate for the promise.
//     waits.go finds the steps at a pickup point.
//
// The field names and status names in words.go only suggest a decision. write.go, writetimes.go and writestatuses.go
// write each decision with its evidence or with a question, and replay.go counts the sample with the resulting profile.
// doubts.go asks about paths, and meanings.go about statuses.
//
// checkids.go checks the deliveries that the resulting profile gives. A [Check] (check.go) does that for any profile.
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
//
// # Statuses and ignored records
//
// Each item names what the sample has, and then what the proposal does.
//
//   - Records without an ID or a status: rejects a few stray ones, and a question has their number. Ignores more by a
//     filter, with a question if they may be steps.
//   - Records without a time: rejects a few stray ones. Gives more the record timestamp, with a question.
//   - Two times of which each event has exactly one: lists both, unless one is a promise, a start or an estimate.
//   - Two times of which one is never the later one, such as those of a scan and of its upload: chooses that one, unless
//     the other is named like the event's own time, or its zone is unknown. A question offers the other time.
//   - An integer that rises within each delivery, and orders events with one time against their ranks: a question offers
//     it as the sequence.
//   - An outcome that has only its day, and so precedes the live events of that day: protects it for 25 hours, with a question.
//   - A field that marks the way back, such as type: RTO or is_return: true: joins the field to the status, and counts
//     those deliveries as RETURNING or RETURNED. A question asks, unless deliveries repeat a status when the field
//     changes.
//   - A kind of event that is named like noise: location, rating, or a recurring name that ends in updated, changed or
//     refreshed: ignores it.
//   - A status with such a name: ignores it if it also recurs or follows a closing. Otherwise counts it, and a question
//     offers the filter.
//   - An unknown status that recurs or follows the closing, such as at_hub or a ping: counts it. A question offers the
//     filter.
//   - Another kind of event that only repeats the status: counts it. A question offers the filter, and the kind as the
//     status.
//   - Several outcomes that may be a success: marks all as successful. Each gets one question, except the most frequent
//     if its name is a known success. The name of a return is no success, and DELIVERED_BACK always gets a question.
//   - A live event within six hours after a success: protects that outcome for six hours, with a question. For an outbox
//     or a change stream, such an event is a correction, so only a question counts them.
//   - Any other live event that undoes an outcome: counts it. A question has the number of deliveries, and the setting
//     for that case.
//   - A name with RETURN that is no return by default: counts it as an ordinary status. A question offers returns.
//   - Steps after which many deliveries close late, as at a pickup point: a question offers successful for all of them.
//   - A success after a return, as when a carrier reports the handover to the sender as DELIVERED: counts a success. A
//     question says how to keep the return as the outcome.
//   - A status with characters outside ASCII: keeps the text as the label: {name: LIVRE, labels: {en: livré}}.
//   - Native events with a few rejected records or unknown statuses: keeps the built-in profile. Those statuses count
//     as UNKNOWN, and a question lists them.
//   - The proposal recognizes an outbox by a column such as aggregate_id, by the router's header id, or by outbox in
//     the topic's name.
//
// # Dimensions, settings and checks
//
//   - A field becomes a dimension by its name, such as warehouse or deliveryRegion. The comment "Not mapped" lists others.
//   - The proposed abandon-after outlasts every threshold, and the long silences after which deliveries have continued.
//     If it would abandon deliveries at the end of the sample, a question names a value that keeps them live.
//   - The checks find a live status that undoes the arrival, an event time that never advances, a topic that shares no
//     ID with a linked one, and an ID with several parcels. The last two stop the proposal, unless the given profile
//     names the delivery ID. The checks of the ID skip records that have several events.
//
// # Couriers
//
//   - Events that repeat the courier: lets a null clear the courier (null_clears).
//   - The courier mostly in the assignment alone: omits null_clears, because some serializers write null for every
//     unset field.
//   - A rider and a driver in one delivery: offers the driver as the courier. A comment names the rider, who is usually
//     the passenger.
//   - A new courier in a kind of event that is ignored, or may be a ping: names that kind in a question. Only counted
//     events change an attribute, so the producer should send the current status with the courier.
//
// # Lists, topics and files
//
//   - If the proposal chooses a time of the whole record as the event time, a question offers the time of each event
//     instead. A record that is itself an array needs no events.
//   - A record may hold the history of one delivery, as the response of a tracking API does. The proposal sets events
//     for it, unless a record is sent for each step, so that the newest element is enough.
//   - A profile reads one list of events. Of nested lists, such as routes[].stops[], only the stops of one route are
//     counted, and a question asks for a record for each route.
//   - A path such as scans.0.due gives all events of a record the value of one element. profile check warns of such a
//     path, and proposing again asks about it.
//   - If the topics name a field differently, the profile lists the paths, as in status: [newStatus, status]. The ID is
//     recognized by its values.
//   - If the IDs of two topics have no value in common, but a field of one topic holds the IDs of the other, that field is
//     the ID there. It must be in nearly every record, one to one with the topic's own ID. Otherwise the topics share
//     no delivery, which the check of the result finds.
//   - If a topic has no status field, the name of the topic is the status: $topic. If other topics have one, a
//     question offers to ignore the topic. Another names each field that may be the status instead.
//   - A question names each topic of which no record is counted, and each topic with closings that has a shorter
//     retention than the others.
//   - A pipe cannot be read again if its first records suggest the wrong ID, so a file is better.
//   - A question counts the rows of a file that were left out, such as rows with one cell. A row with another separator
//     than the header row is rejected.
//
// # Questions
//
//   - Questions whose answers change a count come first. Those about an equivalent ID, a dimension or an attribute
//     follow the statuses.
//   - The proposal asks only about the ID and the status if the sample speaks against one of these paths, as when the
//     supposed ID begins again after an end, or if another plausible field would give other counts.
//   - A second ID that corresponds one to one gives the same counts, so one question names all such IDs.
//   - An answer or a later sample can change the evidence for another status. If the sample then contradicts whether
//     that status ends a delivery, and no proposal has asked about it, a question does. The given value stays until the
//     user edits it.
//   - If the given proposal asked only about the ID or the status, its statuses, labels, filters and deletes are
//     derived again.
//
// # The given profile
//
// The given profile may be incomplete, as in event: {status: activity}, and is read only from the command line. A question
// can return until the user changes the value that it asks about.
//
// Each item names a part of the given profile, and then what becomes of it in the new proposal.
//
//   - Paths, also $record and $commit: kept. The ID and the status count as confirmed. Only the question whether the parcels of an order are the
//     deliveries is repeated.
//   - The lifecycle, aliases, labels, final, successful, returns, protect, failed_attempts: kept, and new statuses are added.
//     After a change of status, only the statuses that the new field has are kept, and one question lists those that
//     were lost.
//   - Filters: kept, unless they were for the former status or ID.
//   - zone, dates: kept, unless the sample proves another offset or order. The name of a zone is always kept.
//   - attributes and any other key: kept, if it is valid.
//   - A filter or an optional key that the user has removed from a proposal: left out, except order_id and the filter
//     for records without an ID. A change of status derives the filters and closed_at again.
//
// # Change streams
//
// Each item names what the sample shows, and then what the proposal has.
//
//   - Updates bring the new statuses, so the table has one row per delivery: $commit first, and deleted: remove.
//   - Inserts bring the new statuses, so the table is a history or an outbox: a time column, and deleted: ignore.
//   - A column such as deleted_at or is_deleted, or an operation such as REMOVE: removed.
//   - The commit times are in a local zone: the row's time, and removed instead of deleted.
//
// # The promise
//
//   - A time is mapped only if its name suggests a promise or a deadline. For another time, a question has the line to
//     add.
//   - A time that no delivery meets is not mapped, unless the field is the native promised_by.
//   - A time that most deliveries revise counts as an estimate, unless its name says that the time is a promise.
package proposal

// Package notify decides which notifications to write. It does no I/O, and never affects a row or a count.
//
// A [State] has the open notifications. Each [State.Round] compares them with the deliveries that are stuck, at risk or overdue
// at the times of their clocks, and commits the difference. So what is written depends only on the table and on what was committed
// before, and a new writer needs nothing from the previous one but the topic of open notifications.
//
// Each source has a clock (clock.go). A delivery has the slowest clock of the sources on which it depends (timing.go).
//
// docs/reference/notifications.md is the manual. The sections below have the exact rules behind it.
//
// # How far the events of a source count as complete
//
//   - A source that is busy, or has stopped while it was busy, is complete up to its newest event.
//   - If such a source is over two days old and one of several, and its pause lacks fewer than five usual events, it is
//     complete at least up to two minutes ago.
//   - A source that is busy on most days, and usually closed at this time, is complete up to the present, minus the
//     usual age of its events.
//   - A source sends polls or batches if, on most days, over a third of its events are at least five minutes old. It is
//     complete up to its newest event. In the following hours that usually have no events, it is complete up to an hour
//     ago.
//   - A source that has few events, or whose silence was acknowledged, is complete up to the present.
//
// If a producer sends current events first, its backlog has --notify-delay to reach Kafka. A condition that became due
// during a wait and still holds is raised afterwards, once, and is not backdated. With only a few events a minute, a
// notification can take a few minutes. The wait for a batch, for a lull or after a possible early closing is no pause,
// and raises no alert.
//
// # Which sources a delivery waits for
//
//   - A status with fewer than 100 known handovers also waits for the sources that follow any other status from its
//     source.
//   - A source is young until it has been read for two days of event time, including what its topic retains. A young
//     source is awaited only while it is silent or catching up, and not between its usual batches.
//   - A delivery depends on all sources if its status is from a correction, import, reread or the input, or from a
//     retired or young source. It also does if, in the backlog of a first start, the next event after its status was
//     often read over a day of event time too early. That ends within weeks.
//   - Such a delivery does not wait for the batches of another source. It waits for another source whose events are
//     always old only as long as for the freshest busy source, or when that source is later than usual.
//   - A new status can give a delivery a slower clock, which clears none of its notifications. So a later record can
//     have an earlier judged_at.
//
// # Which deliveries are in doubt
//
//   - After a gap, also without a warning: those that depend on its source, and have no later event.
//   - While a source is still stopped, and its wait has run out or was acknowledged: those that depend on the source.
//   - After lost, skipped or rejected events, a changed profile, or an event from the future: those without a later
//     event.
//   - After a rejected record that has a delivery ID and a listed status, or deletes its delivery, also without a
//     warning: that delivery, if it has another status and no event after the record's timestamp.
//   - With unknown_statuses: those in UNKNOWN.
//   - With field_missing: those that may lack a start, a revised promise, or a dimension on which a rule depends.
//   - If the last recorded comparison has differences, also without a warning: the live deliveries that differ, or all
//     if those are over 1,000.
//   - With event_time_shifted: all while the shift lasts, and afterwards those without a later event.
//   - With events_ignored, source_removed, source_unavailable, source_unverified, settings_differ or
//     input_repartitioned: all. The same holds with differs_from_database for refused exports, and after the wait for a
//     new source or for reread has run out.
//
// While the writer has settings_differ with the reason table, no notification is written at all.
//
// A comparison ends the doubt of a delivery after a gap or a loss even if up to 1,000 other deliveries differ. After a
// changed profile, a shift or a missing time, the export must confirm all deliveries and their times. If a comparison
// contradicts a delivery, a repeated status does not end the doubt. If a rejected record contradicts it, a later event,
// an agreeing comparison or the repair of the record does. A delivery without an event for 14 days is raised again only
// after a comparison. One transaction clears the condition and raises it again.
//
// # Backdating
//
// A notification is backdated if its condition was already due at one of these moments:
//
//   - Notifications were first enabled, or resumed after more than an hour without a writer.
//   - The threshold was lowered, or a temporary override ended. Around a restart or a failover, everything that was due
//     until then is backdated.
//   - reconcile gave the delivery its status.
//   - The event was read, and the clock was already past due_at. That is usual with import, reread and very late
//     events. A current event with a promise in the past is not backdated.
package notify

// Package warnings decides why a response may disagree with the user's topics, and describes the
// cause and the fix. The API, the board, the gauge, the log and the commands all show the result of [Of].
//
// A warning is either a condition, which clears automatically, or is made of incidents, which the
// processors record and an operator can acknowledge. causes.go describes each. [Doubts] says which deliveries
// the same causes concern, for the notifications. The package does no I/O.
//
// # Acknowledgments
//
//   - One of source_silent, field_missing or event_time_shifted lasts while the same fault continues. Unreadable values
//     warn again if they grow to a tenth of the events.
//   - One of source_silent also covers the interruption, events_ignored, and the gap of the same outage. One of
//     source_gap covers the gaps without a warning too.
//   - After one of events_refused, the warning counts only the events that were rejected later, and ends when those are
//     counted.
//   - One of source_removed also covers later records.
//
// The history of the counts stores the warning types of each minute. A replica with only the role processors also
// stores acknowledged warnings, and silences on holidays.
//
// # When a condition begins
//
//   - A source is stalled if it has unread records and has not advanced for --stale-after, or if a transaction has been
//     open for two minutes. It is unassigned after 15 seconds without a consumer. Only commands and gokaclient show the
//     reason unread.
//   - Different sources or source profiles warn after 15 minutes. Processors without any common source warn within a
//     minute.
//
// # What is counted
//
//   - An event leaves rejected_events when it expires, or when reread, a replay or an offset reset counts or ignores
//     it. A rejected list of events is one dead letter, but adds all of its events.
//   - unknown_statuses lists up to 20 names. Each partition also counts up to 20 overruled names, and a new name
//     displaces the rarest. Such a name disappears once the profile lists it, or long after its last event. reread adds
//     nothing to those numbers.
package warnings

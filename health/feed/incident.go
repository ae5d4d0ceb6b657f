package feed

import "deliverystat/model"

// An incident of a field has no offsets and no stream time, so it stores other facts in From, To and StreamTime.
// Stored incidents and their acknowledgments depend on that layout. These functions name the facts.

// EndOf returns the end of the last hour that an incident of a field covers, in Unix nanoseconds.
func EndOf(in *model.Incident) int64 { return in.StreamTime }

// comparedPeriod returns how far back the hours are with which an [Absent] incident was compared: a day or a week,
// in milliseconds.
func comparedPeriod(in *model.Incident) int64 { return in.From }

// setSevere records whether an [Unreadable] incident affects a large share of the events. To is part of the key of
// an acknowledgment, so an acknowledged incident warns again when it becomes severe.
func setSevere(in *model.Incident, severe bool) {
	in.To = 0
	if severe {
		in.To = 1
	}
}

package api

import (
	"deliverystat/codecs"
)

// detailPromises explains problemPromisesUnavailable.
const detailPromises = "the table has a semantics version below 4, which ignores promised_by: restart the replicas once with --accept-new-meaning, and then run deliverystat reread (docs/reference/upgrade-notes.md#enable-endings)"

// appendPromises appends a comma and the member promises, unless counts is nil.
func appendPromises(b []byte, counts *codecs.PromiseCounts) []byte {
	if counts == nil {
		return b
	}
	b = appendMember(append(b, `,"promises":{`...), "with_promise", int64(counts.WithPromise))
	b = appendMember(b, "overdue", int64(counts.Overdue))
	b = appendMember(b, "at_risk", int64(counts.AtRisk))
	b = appendMember(b, "on_time", int64(counts.OnTime))
	return endObject(appendMember(b, "late", int64(counts.Late)))
}

package trial

import (
	"cmp"
	"fmt"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
	"deliverystat/counting"
)

// maxCompared bounds the deliveries, and so the memory, of a [LogOrder] and of [IgnoredStatuses].
const maxCompared = 100_000

// LogOrder counts a change stream both in the order of a profile and in commit order.
type LogOrder struct {
	byProfile, byLog *Trial
	decoders         [2]*input.Decoder
	updates          bool
}

// NewLogOrder returns a comparison for the records that decoder reads.
func NewLogOrder(settings *counting.Settings, decoder *input.Decoder) *LogOrder {
	return &LogOrder{byProfile: New(settings), byLog: New(settings), decoders: [2]*input.Decoder{decoder, decoder.InCommitOrder()}}
}

// Add counts the events of a record, if it is a change event.
func (o *LogOrder) Add(r *input.Record) {
	value := gjson.ParseBytes(r.Value)
	change, ok := changeevent.Of(value)
	for _, envelope := range []string{"payload", "data", "data.payload"} { // of Kafka Connect and CloudEvents
		if !ok {
			change, ok = changeevent.Of(value.Get(envelope))
		}
	}
	if !ok {
		return
	}
	o.updates = o.updates || change.Op == changeevent.Update
	for i, counted := range []*Trial{o.byProfile, o.byLog} {
		var out input.Decoded
		o.decoders[i].DecodeAll(r, &out, func(input.Element) {
			if out.Outcome == input.IsEvent && (len(counted.rows) < maxCompared || counted.rows[out.Event.DeliveryID] != nil) {
				counted.Add(&out.Event)
			}
		})
	}
}

// Contradiction describes the deliveries whose status is not that of their last commit, or returns "". Without
// updates, the table may be a history, whose rows can be inserted in any order.
func (o *LogOrder) Contradiction() string {
	n, example := 0, ""
	for id := range o.byProfile.rows {
		if o.updates && o.byLog.rows[id] != nil && o.byLog.Status(id) != o.byProfile.Status(id) {
			n, example = n+1, min(id, cmp.Or(example, id))
		}
	}
	if n == 0 {
		return ""
	}
	l := o.byProfile.settings.Lifecycle
	return fmt.Sprintf("the event times of %d deliveries contradict the database's log: %q counts as %s, but its last commit has %s. "+
		"Put $commit first, as in occurred_at: [$commit, updated_at]", n, example, l.Name(o.byProfile.Status(example)), l.Name(o.byLog.Status(example)))
}

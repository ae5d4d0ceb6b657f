package samples

import (
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
	"deliverystat/model"
)

// AsWritten returns r as input for a decoder. A missing timestamp becomes the current time.
func (r *Record) AsWritten() input.Record {
	record := input.Record{Key: string(r.Key), Value: r.Value, Timestamp: r.Time, Topic: r.Topic}
	if r.Headers != nil {
		record.Headers = func() []input.Header { return r.Headers }
	}
	if record.Timestamp == 0 {
		record.Timestamp = time.Now().Truncate(time.Millisecond).UnixNano()
	}
	return record
}

// Feed decodes the records of one file in order, and collects the findings in its Summary. It is
// not safe for concurrent use.
type Feed struct {
	Summary

	decoder *input.Decoder
	usage   *input.Usage
	trace   changeevent.Trace
	// stamps are the last record timestamps, by hash of the delivery ID. One for the whole file
	// would run minutes ahead of the clock, and one for each delivery needs memory without bound.
	stamps [4096]int64
	newest int64 // of the event times that the file has itself
}

// NewFeed returns a feed that uses decoder.
func NewFeed(decoder *input.Decoder) *Feed {
	f, _ := NewTopicFeed(decoder.ForSamples())
	return f
}

// NewTopicFeed returns a feed for a caller that decodes records itself, with the returned decoder, and
// passes the events to [Summary.Event].
func NewTopicFeed(decoder *input.Decoder) (*Feed, *input.Decoder) {
	f := &Feed{}
	f.decoder, f.usage = decoder.Observed()
	return f, f.decoder
}

// Decode decodes r. If its event time is the record timestamp and the file has none, r gets one
// that is later than those of the delivery's previous lines.
func (f *Feed) Decode(r *Record) (out input.Decoded) {
	record := r.AsWritten()
	record.Trace = &f.trace
	f.trace.Begin()
	f.decoder.Decode(&record, &out)
	if out.Outcome != input.IsEvent {
		return out
	}
	f.stamp(r, record.Timestamp, &out.Event)
	f.Event(&out, r.Place)
	return out
}

// stamp gives r a record timestamp if it has none and e depends on it. now is the one that e was decoded with.
func (f *Feed) stamp(r *Record, now int64, e *model.Event) {
	const step = int64(time.Millisecond)
	timed, sequenced := e.OccurredAt == now, e.Sequence&^1 == now // as a change event without a log position is
	if !timed {
		f.newest = max(f.newest, e.OccurredAt)
	}
	if r.Time != 0 || !timed && !sequenced {
		return
	}
	last := &f.stamps[xxhash.Sum64String(e.DeliveryID)%uint64(len(f.stamps))]
	*last = max(now, *last+step)
	if r.Time = *last; timed && sequenced && f.newest != 0 {
		r.Time = f.newest/step*step + step // a delete in the present would push the file's other events out of every window
	}
	if timed {
		e.OccurredAt = r.Time
	}
	if sequenced {
		e.Sequence += r.Time - now
	}
}

// Rekey makes r a record of the input, whose key is the delivery ID. out is what Decode returned.
func (f *Feed) Rekey(r *Record, out *input.Decoded) {
	r.Headers = slices.Clip(r.Headers)                                                                                   // the events of one record share them
	if f.decoder.ReadsKey() || len(r.Key) > 0 && out.Outcome == input.IsEvent && string(r.Key) != out.Event.DeliveryID { // a delete may have only a key
		r.Headers = append(r.Headers, input.Header{Key: input.HeaderSampleKey, Value: r.Key})
	}
	if f.decoder.ReadsTopic() {
		r.Headers = append(r.Headers, input.Header{Key: input.HeaderSampleTopic, Value: []byte(r.Topic)})
	}
	if out.Outcome == input.IsEvent {
		r.Key = []byte(out.Event.DeliveryID)
	} else if f.trace.Deletes && (r.Value == nil || string(r.Value) == "null") { // the input cannot tell that the tombstone has followed its delete, whose key has changed
		r.Key, r.Headers = nil, nil
	}
}

// Notes returns a sentence for each setting of the profile that had no effect on the file, or that it lacks.
func (f *Feed) Notes() []string { return f.usage.Notes() }

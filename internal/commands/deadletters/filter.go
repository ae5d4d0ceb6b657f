package deadletters

import (
	"slices"
	"time"

	"deliverystat/codecs"
)

// Filter selects dead letters. With a negative Partition and no other field, it selects all.
type Filter struct {
	Reasons    []codecs.Reason // one of these; none for any
	Key        string          // this record key; "" for any
	DeliveryID string          // this ID is the record key, or the value names it; "" for any
	Since      time.Time       // rejected at or after this time
	Partition  int32           // of the input; negative for any
	Decoder    *codecs.Decoder // finds the ID that a record names
}

// Match reports whether f selects l.
func (f *Filter) Match(l *Letter) bool {
	return (len(f.Reasons) == 0 || slices.Contains(f.Reasons, l.Reason)) &&
		(f.Key == "" || string(l.Key) == f.Key) &&
		(f.DeliveryID == "" || f.about(l)) &&
		!l.Time.Before(f.Since) &&
		(f.Partition < 0 || l.Source.Partition == f.Partition)
}

func (f *Filter) about(l *Letter) bool {
	if string(l.Key) == f.DeliveryID {
		return true
	}
	id, ok := f.Decoder.DeliveryIDOf(l.Record())
	return ok && id == f.DeliveryID
}

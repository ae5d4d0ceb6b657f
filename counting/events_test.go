package counting_test

import (
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/model"
)

// Short names, because the tables of the tests use them on each line.
var (
	sec    = countingtest.Sec
	status = countingtest.Status
	event  = countingtest.Event
	region = countingtest.Region
)

func service(v string) countingtest.Change {
	return func(e *model.Event) { e.Dimensions[model.Service] = v }
}

func sequence(v int64) countingtest.Change {
	return func(e *model.Event) { e.Sequence, e.Sequenced = v, true }
}

func eventID(v string) countingtest.Change   { return func(e *model.Event) { e.EventID = v } }
func hash(v uint64) countingtest.Change      { return func(e *model.Event) { e.Hash = v } }
func rawStatus(v string) countingtest.Change { return func(e *model.Event) { e.RawStatus = v } }

// fold applies events in order, at a stream time that does not advance.
func fold(s *counting.Settings, events ...*model.Event) *model.Row {
	var row *model.Row
	for _, e := range events {
		row = s.Apply(row, e, counting.NewStreamTime()).Row
	}
	return row
}

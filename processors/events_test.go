package processors_test

import (
	"encoding/json"
	"time"

	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/model"
)

// Short names, because the tables of the tests use them on each line.
var (
	epochStart = countingtest.Start()
	sec        = countingtest.Sec
	status     = countingtest.Status
	event      = countingtest.Event
	region     = countingtest.Region
)

// shortSettings live and evict within seconds.
func shortSettings() *counting.Settings {
	return &counting.Settings{
		Lifecycle:    model.BuiltinLifecycle(),
		OrderBy:      counting.ByEventTime,
		Lateness:     5 * time.Second,
		AbandonAfter: 20 * time.Second,
		MaxFuture:    time.Hour,
		Dimensions:   []model.Dimension{model.Region},
	}
}

// eternalSettings never abandon and do not evict within a test.
func eternalSettings() *counting.Settings {
	s := shortSettings()
	s.Lateness, s.AbandonAfter = 24*time.Hour, 0
	return s
}

// fold observes events one after the other in an unchanging stream.
func fold(s *counting.Settings, events ...*model.Event) *model.Row {
	var row *model.Row
	for _, e := range events {
		row = s.Apply(row, e, counting.NewStreamTime()).Row
	}
	return row
}

// wire is a record of the input: an event of delivery id as a producer sends it.
func wire(id, status string, at float64, more ...string) fakeRecord {
	fields := map[string]string{
		"delivery_id": id,
		"status":      status,
		"occurred_at": time.Unix(0, sec(at)).UTC().Format(time.RFC3339Nano),
	}
	for i := 0; i < len(more); i += 2 {
		fields[more[i]] = more[i+1]
	}
	value, err := json.Marshal(fields)
	if err != nil {
		panic(err)
	}
	return fakeRecord{key: id, value: value, timestamp: time.Unix(0, sec(at)).UTC()}
}

// arriving gives a record another timestamp than its event time.
func (r fakeRecord) arriving(at float64) fakeRecord {
	r.timestamp = time.Unix(0, sec(at)).UTC()
	return r
}

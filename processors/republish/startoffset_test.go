package republish

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors/monitor"
)

const (
	byProcessor = true
	byOperator  = false
)

// proposal is what the runtime proposes for a log with the offsets [logStart, 100).
func proposal(logStart, committed int64, ours bool) exactlyonce.Input {
	in := exactlyonce.Input{Topic: "source", TopicID: "id", Committed: committed, Ours: ours, LogStart: logStart, LogEnd: 100}
	in.StartAt(committed)
	return in
}

func replacedLog(in exactlyonce.Input) exactlyonce.Input {
	in.Replaced, in.Start = true, in.LogStart
	return in
}

func TestChooseSourceStart(t *testing.T) {
	at50 := func(topicID string) monitor.SourceCheckpoints {
		return monitor.SourceCheckpoints{{Source: "source", TopicID: topicID, PartitionCount: 1, Partitions: []model.PartitionOffset{{Next: 50}}}}
	}
	for name, c := range map[string]struct {
		stored    monitor.SourceCheckpoints
		partition int32
		in        exactlyonce.Input
		want      sourceStart
	}{
		"first start":                  {nil, 0, proposal(10, -1, byOperator), sourceStart{consumed: 10, continues: true}},
		"restart":                      {nil, 0, proposal(10, 50, byProcessor), sourceStart{consumed: 50, continues: true}},
		"group offsets expired":        {at50("id"), 0, proposal(10, -1, byOperator), sourceStart{consumed: 50, rewoundFrom: 50}},
		"operator rewinds":             {at50("id"), 0, proposal(10, 20, byOperator), sourceStart{consumed: 50, rewoundFrom: 50}},
		"operator skips":               {at50("id"), 0, proposal(10, 70, byOperator), sourceStart{consumed: 50}},
		"retention":                    {at50("id"), 0, proposal(60, 50, byProcessor), sourceStart{consumed: 50, lost: 10}},
		"retention after expiry":       {at50("id"), 0, proposal(60, -1, byOperator), sourceStart{consumed: 50, lost: 10}},
		"added partition":              {at50("id"), 1, proposal(0, -1, byOperator), sourceStart{continues: true}},
		"retention in added partition": {at50("id"), 1, proposal(5, -1, byOperator), sourceStart{lost: 5}},
		"topic recreated":              {at50("old"), 0, proposal(0, -1, byOperator), sourceStart{replaced: true}},
		"log has other records":        {nil, 0, replacedLog(proposal(0, 50, byProcessor)), sourceStart{consumed: 50, replaced: true}},
	} {
		require.Equal(t, c.want, chooseSourceStart(c.stored, c.partition, c.in), name)
	}
}

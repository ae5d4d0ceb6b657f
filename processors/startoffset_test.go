package processors

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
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

func TestChooseInputStart(t *testing.T) {
	row := func(next, position int64) *model.CheckpointRow {
		return &model.CheckpointRow{TopicID: "id", Next: next, Position: position}
	}
	for name, c := range map[string]struct {
		row  *model.CheckpointRow
		in   exactlyonce.Input
		want inputStart
	}{
		"first start":                  {nil, proposal(10, -1, byOperator), inputStart{reason: startTableEmpty, offset: 10, position: 10}},
		"table lost":                   {nil, proposal(10, 50, byProcessor), inputStart{reason: startTableEmpty, offset: 10, position: 10, fullTallyAt: 50}},
		"restart":                      {row(50, 50), proposal(10, 50, byProcessor), inputStart{offset: 50, position: 50}},
		"group offsets expired":        {row(50, 50), proposal(10, -1, byOperator), inputStart{offset: 50, position: 50}},
		"table lost its last epoch":    {row(40, 40), proposal(10, 50, byProcessor), inputStart{offset: 40, position: 40}},
		"group lost its last commit":   {row(50, 50), proposal(10, 40, byProcessor), inputStart{offset: 50, position: 50}},
		"operator rewinds":             {row(50, 50), proposal(10, 20, byOperator), inputStart{offset: 20, position: 50}},
		"restart during a rewind":      {row(30, 50), proposal(10, 30, byProcessor), inputStart{offset: 30, position: 50}},
		"operator skips":               {row(50, 50), proposal(10, 70, byOperator), inputStart{offset: 70, position: 70}},
		"retention":                    {row(50, 50), proposal(60, 50, byProcessor), inputStart{offset: 60, position: 60, lost: 10}},
		"operator resets to log start": {row(50, 50), proposal(60, 60, byOperator), inputStart{offset: 60, position: 60, lost: 10}},
		"log is shorter than the row":  {row(120, 120), proposal(0, -1, byOperator), inputStart{reason: startLogReplaced, position: 120}},
		"log has other records":        {row(50, 50), replacedLog(proposal(10, 50, byProcessor)), inputStart{reason: startLogReplaced, offset: 10, position: 50}},
		"topic recreated":              {&model.CheckpointRow{TopicID: "old", Next: 50, Position: 50}, proposal(0, 50, byProcessor), inputStart{reason: startTopicRecreated}},
	} {
		require.Equal(t, c.want, chooseInputStart(c.row, c.in), name)
	}
}

func TestChooseTallyStart(t *testing.T) {
	row := func(next int64) *model.CountsCheckpointRow {
		return &model.CountsCheckpointRow{TopicID: "id", Next: next}
	}
	for name, c := range map[string]struct {
		row    *model.CountsCheckpointRow
		in     exactlyonce.Input
		offset int64
		reason startReason
	}{
		"table lost":            {nil, proposal(10, 50, byProcessor), 10, startTableEmpty},
		"unfinished tally":      {row(47), proposal(10, 50, byProcessor), 47, startResumed},
		"operator skips":        {row(50), proposal(10, 90, byOperator), 50, startResumed},
		"at the end of the log": {row(100), proposal(100, 100, byProcessor), 100, startResumed},
		"retention":             {row(50), proposal(60, 50, byProcessor), 60, startLogReplaced},
		"log is shorter":        {row(120), proposal(10, 120, byProcessor), 10, startLogReplaced},
		"log has other records": {row(50), replacedLog(proposal(10, 50, byProcessor)), 10, startLogReplaced},
		"topic recreated":       {&model.CountsCheckpointRow{TopicID: "old", Next: 50}, proposal(0, 50, byProcessor), 0, startTopicRecreated},
	} {
		offset, reason := chooseTallyStart(c.row, c.in)
		require.Equal(t, c.offset, offset, name)
		require.Equal(t, c.reason, reason, name)
	}
}

package counting_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
)

func TestValidateEvent(t *testing.T) {
	s := shortSettings()
	s.MaxFuture = 10 * time.Second
	bySequence := *s
	bySequence.OrderBy = counting.BySequence
	old := event("CREATED", 0)
	old.OccurredAt = time.Date(2014, 12, 31, 23, 59, 59, 999999999, time.UTC).UnixNano()
	first := event("CREATED", 0)
	first.OccurredAt = time.Date(2015, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	tests := []struct {
		name      string
		settings  *counting.Settings
		decoded   input.Decoded
		timestamp int64
		misplaced bool
		want      counting.Result
		reason    model.Reason
	}{
		{"an event", s, input.Decoded{Event: *event("CREATED", 1)}, sec(1), false, counting.Applied, ""},
		{"ignored", s, input.Decoded{Outcome: input.IsIgnored}, sec(1), true, counting.Ignored, ""},
		{"rejected", s, input.Decoded{Outcome: input.IsRejected, Reason: model.Unreadable, Detail: "x"}, sec(1), true, counting.Rejected, model.Unreadable},
		{"misplaced", s, input.Decoded{Event: *event("CREATED", 1)}, sec(1), true, counting.Rejected, model.WrongPartition},
		{"before 2015", s, input.Decoded{Event: *old}, sec(1), false, counting.Rejected, model.InvalidTime},
		{"2015", s, input.Decoded{Event: *first}, sec(1), false, counting.Applied, ""},
		{"as late as allowed", s, input.Decoded{Event: *event("CREATED", 11)}, sec(1), false, counting.Applied, ""},
		{"later than the record", s, input.Decoded{Event: *event("CREATED", 11.001)}, sec(1), false, counting.Rejected, model.Future},
		{"no record timestamp", s, input.Decoded{Event: *event("CREATED", 1)}, model.None, false, counting.Rejected, model.Future},
		{"an absurd record timestamp", s, input.Decoded{Event: *event("CREATED", 1)}, math.MaxInt64, false, counting.Applied, ""},
		{"no sequence", &bySequence, input.Decoded{Event: *event("CREATED", 1)}, sec(1), false, counting.Rejected, model.NoSequence},
		{"a sequence of 0", &bySequence, input.Decoded{Event: *event("CREATED", 1, sequence(0))}, sec(1), false, counting.Applied, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got := tt.settings.ValidateEvent(&tt.decoded, tt.timestamp, tt.misplaced)
			require.Equal(t, tt.want, got.Result)
			require.Equal(t, tt.reason, got.Reason)
			require.Equal(t, tt.reason != "", got.Detail != "")
		})
	}
}

func TestAClosingFromAFastClockCountsAtTheLimit(t *testing.T) {
	s := shortSettings()
	s.MaxFuture = 10 * time.Second
	former, bySequence := *s, *s
	former.Lacks, bySequence.OrderBy = counting.FutureClosings, counting.BySequence
	imported := func(e *model.Event) { e.Correction = &model.Correction{Kind: model.CorrectionImport} }
	for name, c := range map[string]struct {
		validate  func(*input.Decoded, int64, bool) counting.Verdict
		event     *model.Event
		timestamp int64
		reason    model.Reason
	}{
		"just beyond the limit":    {s.ValidateEvent, event("DELIVERED", 10.001), sec(0), ""},
		"an hour beyond the limit": {s.ValidateEvent, event("FAILED", 3610), sec(0), ""},
		"further ahead":            {s.ValidateEvent, event("DELIVERED", 3610.001), sec(0), model.Future},
		"a live event":             {s.ValidateEvent, event("DELIVERING", 11), sec(0), model.Future},
		"a correction":             {s.ValidateEvent, event("DELIVERED", 11, imported), sec(0), model.Future},
		"no record timestamp":      {s.ValidateEvent, event("DELIVERED", 11), model.None, model.Future},
		"a record timestamp of 0":  {s.ValidateEvent, event("DELIVERED", 11), 0, model.Future},
		"a table without the rule": {former.ValidateEvent, event("DELIVERED", 11), sec(0), model.Future},
		"an export":                {s.ValidateAsStated, event("DELIVERED", 11), sec(0), model.Future},
		"no sequence":              {bySequence.ValidateEvent, event("DELIVERED", 11), sec(0), model.NoSequence},
	} {
		t.Run(name, func(t *testing.T) {
			d, want := input.Decoded{Event: *c.event}, *c.event
			require.Equal(t, c.reason, c.validate(&d, c.timestamp, false).Reason)
			if c.reason == "" {
				want.OccurredAt = sec(10)
				want.Hash = s.Lifecycle.HashEvent(&want)
			}
			require.Equal(t, want, d.Event)
			require.Equal(t, c.event.OccurredAt, d.StatedTime())
		})
	}
}

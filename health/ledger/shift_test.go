package ledger_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
	"deliverystat/health/ledger"
	"deliverystat/model"
)

func TestTheTimeOfAChangeThatDisagreesWithTheOthersIsShifted(t *testing.T) {
	const hour, seoul, commitFirst = time.Hour, "zone: Asia/Seoul, ", "occurred_at: [$commit, at]"
	noon := time.Date(2026, 12, 14, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		mapping        string
		row, commit    time.Duration // from the record timestamp
		numeric        bool
		spread         time.Duration // of the record timestamps
		cause, minutes string
	}{
		"UTC numbers as local times": {mapping: seoul + commitFirst, numeric: true, cause: "unix_times", minutes: "-540"},
		"that date the change":       {mapping: seoul + "occurred_at: at", numeric: true, cause: "unix_times", minutes: "-540"},
		"in a backlog":               {mapping: seoul + commitFirst, numeric: true, row: -50 * time.Minute, commit: -50 * time.Minute, cause: "unix_times", minutes: "-540"},
		"with the setting":           {mapping: seoul + "unix_times: utc, " + commitFirst, numeric: true},
		"local numbers":              {mapping: seoul + commitFirst, numeric: true, row: 9 * hour},
		"no time of the row":         {mapping: seoul + "occurred_at: $commit", numeric: true},
		"a wrong zone":               {mapping: "zone: UTC, " + commitFirst, numeric: true, row: 9 * hour, spread: 2 * hour, cause: "zone", minutes: "540"},

		"a commit time to the west":     {mapping: commitFirst, commit: -5 * hour, cause: "commit_time", minutes: "-300"},
		"to the east":                   {mapping: commitFirst, commit: 9 * hour, cause: "commit_time", minutes: "540"},
		"beside local numbers":          {mapping: seoul + commitFirst, numeric: true, row: 9 * hour, commit: 9 * hour, cause: "commit_time", minutes: "540"},
		"that dates nothing":            {mapping: "occurred_at: at", commit: -5 * hour, spread: 2 * hour},
		"alone, for two hours":          {mapping: "occurred_at: $commit", commit: -5 * hour, spread: 2 * hour, cause: "commit_time", minutes: "-300"},
		"alone, as a backlog may be":    {mapping: "occurred_at: $commit", commit: -5 * hour},
		"a replica that lags by design": {mapping: commitFirst, row: -hour, commit: -hour, spread: 2 * hour},
	} {
		profile, err := input.ParseProfile([]byte("name: p\nevent: {delivery_id: id, status: state, " + c.mapping + "}"))
		require.NoError(t, err)
		decoder, err := profile.NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		var meter ledger.Meter
		for i := range 10 {
			at := noon.Add(c.spread * time.Duration(i) / 9)
			row := fmt.Sprintf("%q", at.Add(c.row).Format(time.RFC3339))
			if c.numeric {
				row = fmt.Sprint(at.Add(c.row).UnixMilli())
			}
			value := fmt.Appendf(nil, `{"id":"P1","state":"CREATED","at":%s,"__op":"u","__source_ts_ms":%d}`, row, at.Add(c.commit).UnixMilli())
			record := input.Record{Key: "P1", Value: value, Zoneless: new(bool), Trace: &changeevent.Trace{}}
			var out input.Decoded
			decoder.Decode(&record, &out)
			require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
			meter.Event("rows", at.UnixMilli(), ledger.Event{Decoded: &out, Zoneless: *record.Zoneless, Times: record.Trace.Times})
		}
		monitor, checkpoint, counts := ledger.NewMonitor(1, 0), &model.CountsCheckpointRow{}, &model.Counts{}
		monitor.Add(&model.Tally{Activity: meter.Take(), StreamTime: model.None})
		monitor.Checkpoint(checkpoint, noon.Add(c.spread))
		ledger.Summarize(checkpoint, counts)
		var cause, minutes string
		for _, in := range counts.Shifts {
			cause, minutes = string(in.Cause), fmt.Sprint(in.To)
		}
		require.Equal(t, c.cause+" "+c.minutes, cause+" "+minutes, name)
	}
}

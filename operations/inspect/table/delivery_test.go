package table_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors"
)

func day(n int) int64 { return time.Date(2026, time.January, 1+n, 0, 0, 0, 0, time.UTC).UnixNano() }

// A replay runs the callbacks of the processor, and writes each tombstone at once. The defaults evict a closed delivery
// after a day, abandon a live one after 7 days, and remember endings for 30 days.
func TestARowWithAPendingTombstoneIsWhatTheProcessorLeavesOfIt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		status      string
		today       int
		row, ending bool
	}{
		"closed":                   {status: "DELIVERED", today: 1, row: true},
		"evicted":                  {status: "DELIVERED", today: 5, ending: true},
		"evicted beyond the reach": {status: "DELIVERED", today: 40},
		"abandoned":                {status: "PICKED_UP", today: 20, row: true},
		"abandoned and evicted":    {status: "PICKED_UP", today: 40},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := counting.DefaultSettings()
			replay := processors.NewReplay(s)
			apply := func(id, status string, at int64) {
				e := model.Event{DeliveryID: id, OccurredAt: at}
				e.Status, _ = s.Lifecycle.Parse(status)
				e.Dimensions[model.OrderID] = "O-1"
				require.Equal(t, counting.Applied, replay.Apply(&input.Record{Timestamp: at}, &input.Decoded{Event: e}, false).Result)
			}
			apply("a", "CREATED", day(0))
			apply("a", c.status, day(1))
			values := table.Stored{ID: "a", Row: stored.AppendRow(s.Lifecycle, nil, replay.Row("a"))}
			apply("b", "CREATED", day(c.today))
			at := replay.StreamTime()
			checkpoint := &model.CheckpointRow{
				Settings: s.Values(), StreamTime: at.Time, Watermark: at.Watermark, FirstRecord: at.FirstRecord, LastRecord: at.LastRecord,
				Endings: model.Endings{Generation: 1, Reach: at.Reach, InputStart: at.InputStart},
			}

			row, ending, err := table.Delivery(s, checkpoint, values)

			require.NoError(t, err)
			require.Equal(t, c.row, row != nil)
			require.Equal(t, c.row, replay.Row("a") != nil)
			require.Equal(t, c.ending, ending != nil)
			require.Equal(t, replay.Ending("a"), ending)
			pending, err := s.ReadRow(&stored.RowBuffer{}, values.Row)
			require.NoError(t, err)
			known, err := table.Known(s, checkpoint, "a", pending)
			require.NoError(t, err)
			require.Equal(t, c.row || c.ending, known)
		})
	}
}

func TestAValueThatCannotBeDecodedNamesItsDelivery(t *testing.T) {
	t.Parallel()
	s, checkpoint := &counting.Settings{Lifecycle: model.BuiltinLifecycle()}, &model.CheckpointRow{}

	_, _, err := table.Delivery(s, checkpoint, table.Stored{ID: "a", Row: []byte{0xff}})
	require.ErrorContains(t, err, `reading the row of "a"`)
	_, _, err = table.Delivery(s, checkpoint, table.Stored{ID: "a", Ending: []byte{0xff}})
	require.ErrorContains(t, err, `reading the ending of "a"`)
}

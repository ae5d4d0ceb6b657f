package corrections

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors"
)

// By default, a closed delivery is evicted after a day and remembered for 30 days. A live one is abandoned after 7 days,
// and keeps its row for 30 more.
func TestARowThatTheProcessorHasForgottenIsReadAsItsTombstone(t *testing.T) {
	day := func(n int) int64 { return time.Date(2026, time.January, 1+n, 0, 0, 0, 0, time.UTC).UnixNano() }
	for name, c := range map[string]struct {
		status string
		today  int
		known  bool
	}{
		"live":                     {"PICKED_UP", 2, true},
		"evicted with an ending":   {"DELIVERED", 5, true},
		"evicted beyond the reach": {"DELIVERED", 40, false},
		"abandoned":                {"PICKED_UP", 20, true},
		"abandoned and evicted":    {"PICKED_UP", 40, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := counting.DefaultSettings()
			replay := processors.NewReplay(s)
			apply := func(id, status string, at int64) {
				e := model.Event{DeliveryID: id, OccurredAt: at}
				e.Status, _ = s.Lifecycle.Parse(status)
				replay.Apply(&input.Record{Timestamp: at}, &input.Decoded{Event: e}, false)
			}
			apply("a", c.status, day(1))
			saved := &kafka.Record{Key: []byte("a"), Value: stored.AppendRow(s.Lifecycle, nil, replay.Row("a"))}
			apply("b", "CREATED", day(c.today))
			at := replay.StreamTime()
			checkpoint := &model.CheckpointRow{
				Settings: s.Values(), StreamTime: at.Time, Watermark: at.Watermark, FirstRecord: at.FirstRecord, LastRecord: at.LastRecord,
				Endings: model.Endings{Generation: 1, Reach: at.Reach},
			}
			reader := &Table{Settings: s, recorded: checkpoint.Settings, checkpoints: []*model.CheckpointRow{checkpoint}}

			row, err := reader.readRow(saved, &stored.RowBuffer{})

			require.NoError(t, err)
			require.Equal(t, c.known, row != nil)
		})
	}
}

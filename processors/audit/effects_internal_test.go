package audit

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/processors"
)

// Histories with late, duplicated and evicted events, of which retention has deleted any part. An
// intact table must pass, and one that skipped the newest event must not.
func TestLookingUpEventsFindsSkipsAndNothingElse(t *testing.T) {
	base := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := processors.DefaultSettings()
		s.Lateness, s.AbandonAfter, s.TerminalSkew = 10*time.Second, 20*time.Second, time.Duration(seed%3)*time.Second
		s.Dimensions = []codecs.Attribute{codecs.Region}
		if seed%2 == 0 {
			s.OrderBy = processors.BySequence
		}
		event := func(second int) codecs.Event {
			e := codecs.Event{
				DeliveryID: fmt.Sprint("d", random.IntN(15)), Status: codecs.Status(random.IntN(s.Lifecycle.Len() - 1)),
				OccurredAt: base + int64(second)*int64(time.Second), Sequenced: true, Sequence: random.Int64N(9),
			}
			e.Attributes[codecs.Region] = []string{"", "seoul", "busan"}[random.IntN(3)]
			e.Hash = s.Lifecycle.HashEvent(&e)
			return e
		}
		replay, table := processors.NewReplay(s), NewDeliveryTable(0)
		var log []codecs.Event
		for i := range 100 {
			e := event(i - random.IntN(40))
			log = append(log, e)
			before := replay.Row(e.DeliveryID)
			verdict := replay.Apply(&codecs.Record{Timestamp: base + int64(i)*int64(time.Second)}, &codecs.Decoded{Outcome: codecs.IsEvent, Event: e}, false)
			// Rows that expire stay, as if their tombstones were pending.
			if row := replay.Row(e.DeliveryID); row != nil {
				table.rows[e.DeliveryID] = s.Lifecycle.AppendRow(nil, row)
			} else if before != nil || verdict.Result != processors.Late {
				delete(table.rows, e.DeliveryID)
			}
		}
		now := replay.StreamTime()
		table.checkpoint = &codecs.Progress{Clock: now.Clock, Horizon: now.Horizon, FirstRecord: now.FirstRecord, LastRecord: now.LastRecord}
		faults := func(start int, log []codecs.Event) []string {
			x := &effects{
				rows:     &Recounted{Settings: []*processors.Settings{s}, tables: []*DeliveryTable{table}},
				complete: []bool{start == 0}, rowless: map[string]rowless{}, spans: spans{},
			}
			for i := range log {
				_, err := x.lookUp(&log[i], place{topic: "source", offset: int64(i)}, 0, false)
				require.NoError(t, err)
				if i >= start && i < 100 {
					_, err = x.lookUp(&log[i], place{topic: "input", offset: int64(i)}, 0, true)
					require.NoError(t, err)
				}
			}
			var r Report
			x.report(&r)
			return r.Faults
		}
		for _, start := range []int{0, random.IntN(100)} {
			require.Empty(t, faults(start, log), "seed %d", seed)
			skipped := event(100)
			want := fmt.Sprintf("skipped: 1 event of source/0 in offsets 100 to 100 (first: delivery %q) never took effect", skipped.DeliveryID)
			require.Equal(t, []string{want}, faults(start, append(slices.Clip(log), skipped)), "seed %d", seed)
		}
	}
}

package audit

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/processorstest"
)

// scene draws settings and events with which deliveries are abandoned, evicted and forgotten within a minute.
type scene struct {
	*rand.Rand
	settings *counting.Settings
}

var sceneLifecycles = sync.OnceValue(processorstest.Lifecycles)

func newScene(seed uint64) scene {
	random := rand.New(rand.NewPCG(seed, 0))
	s := counting.DefaultSettings()
	s.Lifecycle = sceneLifecycles()[random.IntN(3)]
	s.Lateness = 10 * time.Second
	s.AbandonAfter = 20 * time.Second
	s.TerminalSkew = time.Duration(random.IntN(3)) * time.Second
	s.RememberEndings = time.Duration(10+random.IntN(60)) * time.Second
	if random.IntN(4) == 0 {
		s.OrderBy = counting.BySequence
	}
	return scene{random, s}
}

func (c scene) event(id string, second int) *model.Event {
	l := c.settings.Lifecycle
	e := &model.Event{
		DeliveryID: id, Status: model.Status(1 + c.IntN(l.Len()-2)), OccurredAt: countingtest.Sec(float64(second)),
		Sequenced: true, Sequence: c.Int64N(9),
	}
	switch c.IntN(12) {
	case 0:
		e.ReportedAt = countingtest.Sec(float64(second + 1 + c.IntN(30)))
	case 1:
		kind := []string{model.CorrectionRemove, model.CorrectionReconcile}[c.IntN(2)]
		e.Correction = &model.Correction{Kind: kind, By: "test", Reason: "test", AsOf: time.Unix(0, e.OccurredAt)}
	}
	e.Hash = l.HashEvent(e)
	return e
}

func TestPropertySkimmingExplainsLikeAWholeReplay(t *testing.T) {
	exact, differing := 0, 0
	for seed := range testtier.Seeds(t, 250) {
		c := newScene(seed)
		l := c.settings.Lifecycle
		decoder, err := input.NewDecoder(input.FormatAuto, l)
		require.NoError(t, err)
		whole := NewExplanation(c.settings, decoder, "own")
		skim := &skimmer{x: NewExplanation(c.settings, decoder, "own"), rules: c.settings}
		first := c.IntN(80)
		for i := range first + 25 {
			e := c.event(fmt.Sprint("d", c.IntN(30)), i-c.IntN(15))
			if i == first || i > first && c.IntN(6) == 0 {
				e = c.event("own", i-c.IntN(1+c.IntN(70)))
			} else if seed%5 == 0 && c.IntN(10) == 0 { // advances stream time only if the delivery has a row
				e.OccurredAt = countingtest.Sec(float64(i + 30))
				e.Status = countingtest.Status("CANCELLED")
				e.Correction = &model.Correction{
					Kind: model.CorrectionRemove, By: "test", Reason: "test", AsOf: time.Unix(0, e.OccurredAt),
					DeletedRow: model.DeletedComplete, Requires: model.RequiresKnown,
				}
			}
			r := &input.Record{
				Key: e.DeliveryID, Value: input.EncodeNative(e, l), Timestamp: countingtest.Sec(float64(i - c.IntN(15))),
			}
			misplaced := c.IntN(10) == 0
			var d input.Decoded
			decoder.Decode(r, &d)

			whole.Record(int64(i), r, misplaced)
			skim.record(int64(i), r, &d, misplaced)

			if !skim.exact() {
				differing++
				break
			}
			if i >= first {
				exact++
				require.Equal(t, whole.Steps, skim.x.Steps, "seed %d", seed)
				want, _ := whole.Delivery()
				got, _ := skim.x.Delivery()
				require.Equal(t, want, got, "seed %d", seed)
			}
		}
	}
	require.Greater(t, exact, differing)
}

func TestPropertyShortcutsAgreeWithTheDecodedEnding(t *testing.T) {
	taken := 0
	for seed := range testtier.Seeds(t, 2000) {
		c := newScene(seed)
		s := c.settings
		now := countingtest.Sec(1000)
		checkpoint := &model.CheckpointRow{
			Settings: s.Values(), StreamTime: now, FirstRecord: countingtest.Sec(0), LastRecord: now,
			Endings: model.Endings{Generation: 1, Reach: countingtest.Sec(float64(c.IntN(30)))},
		}
		var row *model.Row
		for range 1 + c.IntN(4) {
			row = s.Merge(row, c.event("d", c.IntN(40))).Row
		}

		kept, left, err := table.Delivery(s, checkpoint, table.Stored{Row: stored.AppendRow(s.Lifecycle, nil, row)})
		require.NoError(t, err)
		known, err := table.Known(s, checkpoint, "d", row)
		require.NoError(t, err)
		require.Equal(t, kept != nil || left != nil, known, "seed %d", seed)

		generation := []int64{1, 1, 1, 2}[c.IntN(4)]
		stored := stored.AppendEnding(nil, generation, s.NewEndingCodec().Append(nil, row))
		_, ending, err := table.Delivery(s, checkpoint, table.Stored{Ending: stored})
		require.NoError(t, err)
		for second := range 45 {
			if e := c.event("d", second); plainlyEnded(s, &checkpoint.Endings, stored, e) {
				taken++
				require.True(t, reflects(s, nil, ending, e), "seed %d: %+v after %+v", seed, e, ending)
				require.True(t, s.Lifecycle.Terminal(ending.Latest.Status), "seed %d", seed)
			}
		}
	}
	require.Positive(t, taken)
}

package counting_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// reread relies on this. The ending is read with other settings than it was written with.
func TestPropertyAnEmptyReplacementLeavesAPlainEndingUnchanged(t *testing.T) {
	t.Parallel()
	lifecycles := []*model.Lifecycle{model.BuiltinLifecycle()}
	for _, profile := range []string{"final: [DELIVERED]", "protect: {DELIVERED: 8s}\nfinal: [CANCELLED]"} {
		p, err := input.ParseProfile([]byte("name: p\n" + profile))
		require.NoError(t, err)
		lifecycles = append(lifecycles, p.Lifecycle())
	}
	plain, changed := 0, 0
	for seed := range testtier.Seeds(t, 20_000) {
		random := rand.New(rand.NewPCG(seed, 0))
		anySettings := func() *counting.Settings {
			s := counting.DefaultSettings()
			s.Lifecycle = lifecycles[random.IntN(len(lifecycles))]
			s.Lateness = time.Duration(3+random.IntN(20)) * time.Second
			s.TerminalSkew = time.Duration(random.IntN(3)) * time.Second
			s.Dimensions = []model.Dimension{model.Region, model.Service}[:random.IntN(3)]
			if random.IntN(4) == 0 {
				s.OrderBy = counting.BySequence
			}
			return s
		}
		written, read := anySettings(), anySettings()
		var row *model.Row
		for range 1 + random.IntN(5) {
			row = written.Merge(row, anyStep(random, written.Lifecycle)).Row
		}
		stored := stored.AppendEnding(nil, 1, written.NewEndingCodec().Append(nil, row))
		ending, err := read.NewEndingCodec().Decode(stored, 1, model.None)
		require.NoError(t, err)

		closing, isPlain := read.PlainClosing(stored, 1, &model.History{})

		_, changes := read.Replace(nil, ending, &counting.Replacement{}, counting.NewStreamTime())
		if changes {
			changed++
		}
		if isPlain {
			plain++
			require.False(t, changes, "seed %d", seed)
			require.Equal(t, ending.Latest, closing, "seed %d", seed)
		}
	}
	require.Positive(t, plain)
	require.Positive(t, changed)
}

// anyStep returns an event with any status, within half a minute.
func anyStep(random *rand.Rand, l *model.Lifecycle) *model.Event {
	anyTime := func() int64 { return countingtest.Sec(float64(random.IntN(30))) }
	e := &model.Event{Status: model.Status(random.IntN(l.Len() - 1)), OccurredAt: anyTime(), Unmarked: random.IntN(8) == 0}
	e.Dimensions[model.Region] = []string{"", "north", "south"}[random.IntN(3)]
	e.Dimensions[model.Service] = []string{"", "", "express"}[random.IntN(3)]
	if e.Sequenced = random.IntN(2) == 0; e.Sequenced {
		e.Sequence = random.Int64N(9)
	}
	switch random.IntN(12) {
	case 0:
		e.ReportedAt = e.OccurredAt + int64(20*time.Second)
	case 1:
		e.Correction = &model.Correction{Kind: model.CorrectionReconcile, By: "test", AsOf: time.Unix(0, e.OccurredAt)}
	case 2, 3:
		e.PromisedBy = anyTime()
	case 4:
		e.StartsAt = anyTime()
	}
	e.Hash = l.HashEvent(e)
	return e
}

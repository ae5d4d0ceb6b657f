package counting_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/processors/processorstest"
)

// A table of semantics versions 1 to 3 may be processed by an older release again, so each row must be the one
// that it would have written. The digests are those of release 0.4.0. Never update them: a change that is meant
// for version 4 must leave these versions alone.
func TestLegacySemanticsAreFrozen(t *testing.T) {
	const hour = 3600.0 // seconds
	lifecycles := processorstest.Lifecycles()
	for version, want := range map[codecs.Rules]string{
		codecs.Rules1: "6bd46187ac971b75",
		codecs.Rules2: "a2fe0c7a892b1212",
		codecs.Rules3: "4ba67627558a9a07",
	} {
		digest, random := sha256.New(), rand.NewPCG(1, uint64(version))
		below := func(n int) int { return int(random.Uint64() % uint64(n)) } // unlike that of a Rand, its output is specified
		for range 500 {
			s := defaultSettings().Under(version)
			s.Lifecycle = lifecycles[below(3)]
			s.OrderBy = []counting.Order{counting.ByEventTime, counting.BySequence}[below(2)]
			s.TerminalSkew = time.Duration(below(2)) * time.Hour
			statuses := []int{2, 4, int(s.Lifecycle.Abandoned())}[below(3)] // few of them make many repeats
			var row *codecs.Row
			for range 1 + below(60) {
				e := &codecs.Event{
					DeliveryID: "D", Status: codecs.Status(below(statuses)), OccurredAt: sec(float64(below(100) * hour)),
					Sequence: int64(below(4)), Sequenced: below(4) > 0, PromisedBy: sec(hour) * int64(below(2)), Hash: random.Uint64(),
				}
				e.Attributes[codecs.Region] = []string{"", "seoul", "busan"}[below(3)]
				if below(20) == 0 {
					e.Correction = &codecs.Correction{Kind: codecs.CorrectionRemove, By: "desk"}
				}
				at := &codecs.Progress{Settings: s.Values(), Clock: sec(float64(below(400) * hour)), Horizon: sec(float64(below(20) * hour)), LastRecord: sec(0)}
				merged := s.Apply(row, e, counting.StreamTimeOf(at))
				if row = merged.Row; row == nil {
					continue
				}
				d, shown := s.Delivery("D", row, at)
				_, _ = fmt.Fprintln(digest, uint8(merged.Result), s.Lifecycle.AppendRow(nil, row), shown, d.Status, d.Since, d.ClosedAt, d.Stays, d.Partial)
				st := s.RowState(row, counting.StreamTimeOf(at))
				_, _ = fmt.Fprintln(digest, st.Status, st.Closed, st.ClosedAt, st.Due, st.Forgotten, st.Removed)
			}
		}
		require.Equal(t, want, hex.EncodeToString(digest.Sum(nil)[:8]), "semantics version %d", version)
	}
}

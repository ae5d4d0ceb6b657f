package processors_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/processors"
)

// Package counting tests the rules. This test shows that the released names pass their arguments and results on.
func TestReleasedRulesGiveTheResultsOfPackageCounting(t *testing.T) {
	s := rememberingSettings()
	s.TerminalSkew = 2 * time.Second
	rules, err := counting.ParseSettings(s.Values(), s.Lifecycle)
	require.NoError(t, err)
	created, delivered := event("CREATED", 1), event("DELIVERED", 3)
	row := fold(s, created, delivered, event("DELIVERED", 4))
	at := processors.StreamTime{Clock: sec(20), Horizon: sec(10), Reach: sec(10), FirstRecord: sec(0), LastRecord: sec(20)}

	older, newer := processors.KeyOf(created), processors.KeyOf(delivered)
	require.Equal(t, counting.KeyOf(created), older)
	require.Equal(t, -1, s.Compare(&older, &newer))
	require.Equal(t, sec(6), s.GreatestOrderTime(row))
	require.Equal(t, sec(3), s.ClosedAt(row))
	require.Equal(t, sec(3), processors.Since(row))
	require.True(t, s.CanForget(at))
	require.False(t, s.CanForget(processors.NewStreamTime()))
	require.Equal(t, processors.RowState(rules.RowState(row, counting.StreamTime(at))), s.RowState(row, at))
	require.Equal(t, processors.Transition{Result: processors.Late}, s.Apply(nil, created, at))
	require.Equal(t, processors.Transition{Result: processors.Applied, Row: rules.Merge(nil, created, counting.StreamTime(at)).Row}, s.Merge(nil, created, at))

	decoded := &codecs.Decoded{Event: *created}
	want := processors.Verdict{Result: processors.Refused, Reason: codecs.WrongPartition, Detail: rules.ValidateEvent(decoded, sec(1), true).Detail}
	require.Equal(t, want, s.ValidateEvent(decoded, sec(1), true))
}

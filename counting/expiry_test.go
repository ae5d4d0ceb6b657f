package counting_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
)

func TestRowState(t *testing.T) {
	s := shortSettings() // lateness 5 s, abandoned after 20 s
	live := fold(s, event("CREATED", 1), event("ASSIGNED", 2))
	closed := fold(s, event("CREATED", 1), event("DELIVERED", 3))
	abandoned := s.Lifecycle.Abandoned()
	// A latest event by sequence whose event time is not the greatest.
	bySequence := shortSettings()
	bySequence.OrderBy = counting.BySequence
	behind := fold(bySequence, event("ASSIGNED", 9, sequence(1)), event("PICKED_UP", 2, sequence(2)))
	backdated := fold(bySequence, event("ASSIGNED", 6, sequence(1)), event("DELIVERED", 2, sequence(2)))
	reused := fold(bySequence, event("ASSIGNED", 9, sequence(1)), event("DELIVERED", 2, sequence(2)))
	type standing = counting.RowState
	tests := []struct {
		name       string
		row        *model.Row
		streamTime float64
		gate       bool
		want       standing
	}{
		{"live", live, 2, true, standing{status("ASSIGNED"), false, model.None, sec(22), false, false}},
		{"live at the last moment", live, 22, true, standing{status("ASSIGNED"), false, model.None, sec(22), false, false}},
		{"abandoned beyond it", live, 22.001, true, standing{abandoned, true, sec(22), sec(27), false, false}},
		{"abandoned at its last moment", live, 27, true, standing{abandoned, true, sec(22), sec(27), false, false}},
		{"abandoned and evicted", live, 27.001, true, standing{abandoned, true, sec(22), sec(27), true, false}},
		{"not while the record times do not span the lateness", live, 27.001, false, standing{abandoned, true, sec(22), sec(27), false, false}},
		{"closed", closed, 3, true, standing{status("DELIVERED"), true, sec(3), sec(8), false, false}},
		{"closed at the last moment", closed, 8, true, standing{status("DELIVERED"), true, sec(3), sec(8), false, false}},
		{"evicted beyond it", closed, 8.001, true, standing{status("DELIVERED"), true, sec(3), sec(8), true, false}},
		{"not while the gate is shut", closed, 100, false, standing{status("DELIVERED"), true, sec(3), sec(8), false, false}},
		{"evicted beyond the greatest merged time", backdated, 11, true, standing{status("DELIVERED"), true, sec(2), sec(11), false, false}},
		{"a clock error beyond the lateness starts a new delivery", reused, 14, true, standing{status("ASSIGNED"), false, model.None, sec(29), false, false}},
		{"the greatest merged time counts", behind, 28, true, standing{status("PICKED_UP"), false, model.None, sec(29), false, false}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			at := counting.StreamTime{Time: sec(tt.streamTime), Watermark: model.None, FirstRecord: sec(0), LastRecord: sec(4.999)}
			if tt.gate {
				at.LastRecord = sec(5)
			}
			require.Equal(t, tt.want, s.RowState(tt.row, at))
		})
	}
}

func TestRowStateWithoutAbandonment(t *testing.T) {
	s := eternalSettings()
	at := counting.StreamTime{Time: sec(1e9), Watermark: model.None, FirstRecord: sec(0), LastRecord: sec(1e9)}
	require.Equal(t, counting.RowState{Status: status("CREATED"), ClosedAt: model.None, Due: math.MaxInt64},
		s.RowState(fold(s, event("CREATED", 1)), at))
}

func TestRowStateWithAbsurdDurations(t *testing.T) {
	s := shortSettings()
	s.AbandonAfter, s.Lateness = math.MaxInt64, math.MaxInt64
	at := counting.StreamTime{Time: sec(1e6), Watermark: model.None, FirstRecord: sec(0), LastRecord: sec(1e6)}
	require.False(t, s.RowState(fold(s, event("CREATED", 1)), at).Closed)
	require.False(t, s.RowState(fold(s, event("DELIVERED", 1)), at).Evicted)
}

func TestNothingIsEvictedBeforeTheFirstRecord(t *testing.T) {
	s := shortSettings()
	require.False(t, s.CanEvict(counting.NewStreamTime()))
	require.False(t, s.CanEvict(counting.StreamTime{FirstRecord: sec(0), LastRecord: sec(4.999)}))
	require.True(t, s.CanEvict(counting.StreamTime{FirstRecord: sec(0), LastRecord: sec(5)}))
}

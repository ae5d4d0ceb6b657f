package counting_test

import (
	"math"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
)

// Each pair differs in one component of the order key that the components
// before it leave open; the second is the greater.
func TestCompareByEachComponent(t *testing.T) {
	byTime := shortSettings()
	bySequence := shortSettings()
	bySequence.OrderBy = counting.BySequence
	skewed := shortSettings()
	skewed.TerminalSkew = 3 * time.Second
	tests := []struct {
		name           string
		settings       *counting.Settings
		smaller, event *model.Event
	}{
		{"time before rank", byTime, event("DELIVERED", 1), event("CREATED", 2)},
		{"time before sequence", byTime, event("CREATED", 1, sequence(9)), event("CREATED", 2, sequence(1))},
		{"unknown has the lowest rank", byTime, event("UNKNOWN", 1), event("CREATED", 1)},
		{"sequence at equal rank", byTime, event("CREATED", 1, sequence(1), eventID("z")), event("CREATED", 1, sequence(2), eventID("a"))},
		{"event ID at equal sequence", byTime, event("CREATED", 1, eventID("a"), hash(9)), event("CREATED", 1, eventID("b"), hash(1))},
		{"content at equal event ID", byTime, event("CREATED", 1, hash(1)), event("CREATED", 1, hash(1<<63))},
		{"skew lifts a terminal status", skewed, event("ASSIGNED", 3), event("DELIVERED", 1)},
		{"skew does not lift it further", skewed, event("DELIVERED", 1), event("ASSIGNED", 4.5)},
		{"skewed times tie by rank", skewed, event("ASSIGNED", 4), event("DELIVERED", 1)},
		{"sequence before time", bySequence, event("DELIVERED", 9, sequence(1)), event("CREATED", 1, sequence(2))},
		{"time at equal sequence", bySequence, event("DELIVERED", 1, sequence(1)), event("CREATED", 2, sequence(1))},
		{"rank at equal sequence and time", bySequence, event("CREATED", 1, sequence(1)), event("ASSIGNED", 1, sequence(1))},
		{"event ID last but one", bySequence, event("CREATED", 1, sequence(1), eventID("a")), event("CREATED", 1, sequence(1), eventID("b"))},
		{"sequence at equal time", byTime, event("ASSIGNED", 1, sequence(1)), event("CREATED", 1, sequence(2))},
		{"no sequence is below 0", byTime, event("DELIVERED", 1), event("CREATED", 1, sequence(0))},
		{"no sequence is below all", byTime, event("DELIVERED", 1), event("CREATED", 1, sequence(-5))},
		{"rank without sequences", byTime, event("CREATED", 1), event("ASSIGNED", 1)},
		{"rank at equal sequence", byTime, event("CREATED", 1, sequence(1)), event("ASSIGNED", 1, sequence(1))},
		{"sequence before time, also without one", bySequence, event("DELIVERED", 9), event("CREATED", 1, sequence(-5))},
		{"content last", bySequence, event("CREATED", 1, sequence(1), hash(1)), event("CREATED", 1, sequence(1), hash(2))},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			small, great := counting.KeyOf(tt.smaller), counting.KeyOf(tt.event)
			require.Equal(t, -1, tt.settings.Compare(&small, &great))
			require.Equal(t, 1, tt.settings.Compare(&great, &small))
			require.Equal(t, 0, tt.settings.Compare(&great, &great))

			forth := tt.settings.Apply(fold(tt.settings, tt.smaller), tt.event, counting.NewStreamTime())
			require.Equal(t, counting.Applied, forth.Result)
			back := tt.settings.Apply(fold(tt.settings, tt.event), tt.smaller, counting.NewStreamTime())
			require.Equal(t, counting.Stale, back.Result)
			require.Equal(t, great, forth.Row.Latest)
			require.Empty(t, cmp.Diff(forth.Row, back.Row))
		})
	}
}

func TestGreatestOrderTime(t *testing.T) {
	s := shortSettings()
	s.TerminalSkew = 2 * time.Second
	require.Equal(t, sec(5), s.GreatestOrderTime(fold(s, event("DELIVERED", 3), event("CREATED", 1))))
	require.Equal(t, sec(7), s.GreatestOrderTime(fold(s, event("DELIVERED", 3), event("CREATED", 7))))
}

func TestAddDurationSaturates(t *testing.T) {
	require.Equal(t, int64(3), counting.AddDuration(1, 2))
	require.Equal(t, int64(model.None), counting.AddDuration(model.None, 5))
	require.Equal(t, int64(math.MaxInt64), counting.AddDuration(math.MaxInt64-1, 5))
}

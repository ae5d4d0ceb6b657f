package counting_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// Two unlisted statuses are one stay in UNKNOWN. Once the second is an outcome, the delivery has closed at its time.
func TestAnAddedStatusBeginsAtItsOwnEvent(t *testing.T) {
	before := defaultSettings()
	after := settingsWith(t, "aliases: {COLLECTED: DELIVERED}")
	for name, sequenced := range map[string]bool{"without sequences": false, "with sequences": true} {
		for _, spelling := range []string{"COLLECTED", "collected"} {
			t.Run(name+", "+spelling, func(t *testing.T) {
				events := []*model.Event{step(1, "CREATED", 0), step(2, "UNKNOWN", 1800), step(3, "UNKNOWN", 3600)}
				events[1].RawStatus, events[2].RawStatus = "IN_LOCKER", spelling
				for _, e := range events {
					if !sequenced {
						e.Sequence, e.Sequenced = 0, false
					}
				}
				value := stored.AppendRow(before.Lifecycle, nil, fold(before, events...))

				row, err := after.ReadRow(new(stored.RowBuffer), value)

				require.NoError(t, err)
				require.Equal(t, "DELIVERED", after.Lifecycle.Name(row.Latest.Status))
				require.Equal(t, events[2].OccurredAt, after.ClosedAt(row))
			})
		}
	}
}

package audit

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/processors"
)

// The allowed lateness is 24 hours, and DELIVERED is final. The events of b make the table evict a.
func TestLookingUpAnEventThatAnEndingLacks(t *testing.T) {
	profile, err := input.ParseProfile([]byte("name: p\nfinal: [DELIVERED]"))
	require.NoError(t, err)
	s := counting.DefaultSettings()
	s.Lifecycle = profile.Lifecycle()
	event := func(id, name string, hour int) model.Event {
		status, _ := s.Lifecycle.Parse(name)
		at := time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC)
		return model.Event{DeliveryID: id, Status: status, OccurredAt: at.UnixNano()}
	}
	tableOf := func(log ...model.Event) *effects {
		replay := processors.NewReplay(s)
		for _, e := range log {
			replay.Apply(&input.Record{Timestamp: e.OccurredAt}, &input.Decoded{Event: e}, false)
		}
		return effectsOf(t, s, replay, []string{"a", "b"})
	}

	t.Run("a skipped final status has left the delivery live", func(t *testing.T) {
		x := tableOf(event("b", "CREATED", 0), event("a", "CANCELLED", 10), event("a", "RETURNING", 50))

		require.Equal(t,
			[]string{`skipped: 1 event of source/0 in offsets 0 to 0 (first: delivery "a") never took effect`},
			faultsOf(t, x, []model.Event{event("a", "DELIVERED", 5)}))
	})
	t.Run("a skipped final status precedes a repeat of the first status", func(t *testing.T) {
		x := tableOf(event("b", "CREATED", 0), event("a", "PICKED_UP", 5), event("a", "CREATED", 8),
			event("a", "CANCELLED", 10), event("b", "CREATED", 50), event("a", "RETURNING", 20))

		require.Equal(t,
			[]string{`skipped: 1 event of source/0 in offsets 0 to 0 (first: delivery "a") never took effect`},
			faultsOf(t, x, []model.Event{event("a", "DELIVERED", 6)}))
	})
	t.Run("a skipped final status has the time of the first event", func(t *testing.T) {
		x := tableOf(event("b", "CREATED", 0), event("a", "CREATED", 10), event("a", "CANCELLED", 12), event("b", "CREATED", 50))

		require.Equal(t,
			[]string{`skipped: 1 event of source/0 in offsets 0 to 0 (first: delivery "a") never took effect`},
			faultsOf(t, x, []model.Event{event("a", "DELIVERED", 10)}))
	})
	t.Run("the ID was used again before the status became final", func(t *testing.T) {
		log := []model.Event{
			event("a", "DELIVERED", 0), event("b", "CREATED", 30),
			event("a", "PICKED_UP", 60), event("a", "CANCELLED", 61), event("b", "CREATED", 100),
		}
		replay := processors.NewReplay(counting.DefaultSettings())
		for _, e := range log {
			replay.Apply(&input.Record{Timestamp: e.OccurredAt}, &input.Decoded{Event: e}, false)
		}
		require.NotNil(t, replay.Ending("a"))

		require.Empty(t, faultsOf(t, effectsOf(t, s, replay, []string{"a", "b"}), log))
	})

	reused := []model.Event{
		event("a", "DELIVERED", 0), event("a", "DELIVERED", 50),
		event("a", "CREATED", 60), event("a", "CANCELLED", 61), event("b", "CREATED", 100),
	}
	t.Run("a late scan precedes the events of an earlier delivery", func(t *testing.T) {
		x := tableOf(append(reused, event("a", "PICKED_UP", 45))...)

		require.Empty(t, faultsOf(t, x, reused))
	})
	t.Run("an earlier final status leaves a later delivery live", func(t *testing.T) {
		x := tableOf(append(reused, event("a", "RETURNING", 70))...)

		require.Empty(t, faultsOf(t, x, reused))
	})
}

//go:build slow

package main

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

// The expected counts equal a fold of the records that keeps the latest event of each delivery.
func TestTruthIsTheFoldOfTheRecords(t *testing.T) {
	for _, c := range []struct {
		name          string
		n, deliveries int
		repeats       float64
		next          int
	}{
		{"a market", 60_000, 10_000, 0, 60_000},
		{"a fifth repeated", 60_000, 10_000, 0.2, 60_000},
		{"stopped on the way", 60_000, 10_000, 0.2, 25_000},
		{"one event each", 5_000, 5_000, 0, 5_000},
		{"more than there is", 600, 100, 0, 2_700},
	} {
		t.Run(c.name, func(t *testing.T) {
			in, err := newInput(direct, c.n, c.deliveries, c.repeats)
			require.NoError(t, err)
			type event struct {
				Delivery string    `json:"delivery_id"`
				Status   string    `json:"status"`
				At       time.Time `json:"occurred_at"`
			}
			latest, seen, repeats, older := map[string]event{}, map[event]bool{}, 0, 0
			for range c.next {
				r, err := in.next()
				require.NoError(t, err)
				var e event
				require.NoError(t, json.Unmarshal(r.Value, &e))
				require.Equal(t, e.Delivery, string(r.Key))
				l, known := latest[e.Delivery]
				switch {
				case seen[e]:
					repeats++
				case known && e.At.Before(l.At):
					older++
				default:
					require.NotEqual(t, l.At, e.At, "two events of a delivery share a time")
					latest[e.Delivery] = e
				}
				seen[e] = true
			}
			want := in.truth()
			got := map[string]int64{}
			for status := range want {
				got[status] = 0
			}
			for _, e := range latest {
				got[e.Status]++
			}
			require.Equal(t, want, got)
			if c.next == c.n {
				require.Len(t, latest, c.deliveries)
				require.InDelta(t, c.repeats/2, float64(repeats)/float64(c.n), 0.001)
				require.InDelta(t, c.repeats/2, float64(older)/float64(c.n), 0.001)
			}
		})
	}
}

// Systems keep the deliveries of their last events in memory: a benchmark on an input
// in which events come back to those measures little else.
func TestEventsOfADeliveryAreFarApart(t *testing.T) {
	const n, deliveries = 60_000, 10_000
	in, err := newInput(direct, n, deliveries, 0)
	require.NoError(t, err)
	last, under, maxBatch, near := map[string]int{}, 0, 0, 0
	for i := range n {
		r, err := in.next()
		require.NoError(t, err)
		var e struct{ Status string }
		require.NoError(t, json.Unmarshal(r.Value, &e))
		before, known := last[string(r.Key)]
		if known && i-before < n/100 {
			near++
		}
		if !known {
			under++
		}
		if s, _ := lifecycle.Lookup(e.Status); lifecycle.Terminal(s) {
			under--
		}
		last[string(r.Key)] = i
		maxBatch = max(maxBatch, under)
	}
	require.Greater(t, maxBatch, deliveries/4, "deliveries under way")
	require.Less(t, near, n/4, "events that follow another of their delivery at once")
}

func TestStatusesAreThoseOfTheLifecycle(t *testing.T) {
	names := statuses()
	require.Equal(t, "CREATED", names[0])
	require.Len(t, names, lifecycle.Len()-2, "all but UNKNOWN and ABANDONED")
	require.NotContains(t, names, lifecycle.Name(model.Unknown))
	require.NotContains(t, names, lifecycle.Name(lifecycle.Abandoned()))
}

func TestASourceHasNoHotPartition(t *testing.T) {
	const events = 24_000
	in, err := newInput(flatShape, events, events/eventsEach, 0)
	require.NoError(t, err)
	var sizes [partitions]int
	for range events {
		r, err := in.next()
		require.NoError(t, err)
		sizes[r.Partition]++
	}
	for _, size := range sizes {
		require.InEpsilon(t, events/partitions, size, 0.2, "%v", sizes)
	}
}

// The peers keep every delivery. deliverystat counts all live ones too, but only those that were closed in the last day.
func TestAnOrdinaryDayEvictsAboutHalfOfTheDeliveries(t *testing.T) {
	const events, deliveries = 12_000, 2_000
	in, err := newInput(ordinaryShape, events, deliveries, 0.02)
	require.NoError(t, err)
	latest := map[string]state{}
	for range events {
		r, err := in.next()
		require.NoError(t, err)
		var e companyEvent
		require.NoError(t, json.Unmarshal(r.Value, &e))
		require.Regexp(t, `^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`, e.Shipment.ID)
		require.NotEmpty(t, e.Shipment.PromisedBy)
		if e.Shipment.State.ChangedAt > latest[e.Shipment.ID].ChangedAt {
			latest[e.Shipment.ID] = e.Shipment.State
		}
	}
	want := map[string]int64{}
	for _, s := range latest {
		want[s.Code]++
	}
	require.Len(t, latest, deliveries)
	require.Equal(t, want, in.latestStatuses())
	require.Equal(t, want["CREATED"], in.truth()["CREATED"])
	require.InEpsilon(t, deliveries/2, off(want, in.truth()), 0.2)
}

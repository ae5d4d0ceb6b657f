package main

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
)

// Under traffic, the live deliveries stay as many, and the expected counts equal a fold of the records.
func TestPopulationKeepsItsSize(t *testing.T) {
	const live, stores = 300, 120
	p, now := newPopulation("events", stores), time.Now()
	var records []kafka.Record
	for n := range live + live/2 {
		records = p.add(records, now, n >= live)
	}
	for i := range 2000 {
		records = append(records, p.next(now.Add(time.Duration(i)*time.Millisecond)))
	}

	type event struct {
		Status string    `json:"status"`
		Store  string    `json:"store_id"`
		At     time.Time `json:"occurred_at"`
	}
	latest, seen := map[string]event{}, map[string]bool{}
	for _, r := range records {
		var e event
		require.NoError(t, json.Unmarshal(r.Value, &e))
		if e.At.After(latest[string(r.Key)].At) {
			latest[string(r.Key)] = e
		}
		seen[e.Store] = true
	}
	got := map[string]int64{}
	for _, e := range latest {
		got[e.Status]++
	}
	require.Equal(t, got, p.truth())
	require.InDelta(t, live, int64(len(latest))-got["DELIVERED"], 1)
	require.Greater(t, got["DELIVERED"], int64(live/2))
	require.Len(t, seen, stores)
}

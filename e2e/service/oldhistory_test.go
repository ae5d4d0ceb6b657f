//go:build e2e

package service_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/service/parceltest"
)

// A third of the history is older than --remember-endings, so no ending can keep the events of a delivery together.
func TestAnImportOf45DaysHasCompleteSummaries(t *testing.T) {
	t.Parallel()
	s := newParcelShop(t)
	s.Start()
	s.PassFirstDay(0)
	history := parceltest.Spread("H", 450, 45*aDay, 2*aDay)
	retried := parceltest.Spread("retried", 40, 35*aDay, 31*aDay)
	for i := range retried {
		p := &retried[i]
		p.Events[len(p.Events)-1].Status = "FAILED"
		p.Then(2*aDay, "DELIVERING")
		p.Line.ClosedAt = p.Then(time.Hour, "DELIVERED")
		p.Line.ArrivedAt = p.Line.ClosedAt
	}
	var file strings.Builder
	for _, e := range append(history.All(), retried.All()...) {
		require.NoError(t, json.NewEncoder(&file).Encode(e))
	}
	// A file names its attributes differently, and import reads only those that a profile has.
	rows := s.WriteFile("history.json", strings.ReplaceAll(file.String(), "deliverystat_attr_", "attr_"))
	profile := s.WriteFile("profile.yaml", "name: p\nattributes: {courier: courier}\n")

	s.MustRun([]string{"import", rows}, "--file-profile="+profile, "--accept-late", "--override=ids")

	s.RequireComplete(history, retried)
	require.Zero(t, s.Counts().Live)
}

// The copies reach their partitions behind 60 days of other records, which is twice --remember-endings.
func TestAFirstStartOn60DaysOfForwardedEventsHasCompleteSummaries(t *testing.T) {
	t.Parallel()
	of := func(status string, misplace func(*kafka.Record, int)) func(*kafka.Record, int) {
		return func(r *kafka.Record, n int) {
			if strings.Contains(string(r.Value), status) {
				misplace(r, n)
			}
		}
	}
	producers := map[string]func(r *kafka.Record, n int){
		// A producer without keys changes its partition after each batch.
		"no producer has keys": func(r *kafka.Record, n int) { r.Key, r.Partition = nil, int32(n/50%harness.Partitions) },
	}
	for name, misplace := range orderServices {
		producers["the openings have "+name] = of("CREATED", misplace)
		producers["the closings have "+name] = of("DELIVERED", misplace)
	}
	for name, misplace := range producers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newParcelShop(t)
			parcels := parceltest.Spread("D", 1200, 60*aDay, parceltest.Takes)
			records := s.Records(s.Events(), parcels.All())
			for n := range records {
				misplace(&records[n], n)
			}
			s.Produce(records...)

			s.Start()

			s.RequireComplete(parcels)
			counts := s.Counts()
			require.Zero(t, counts.Live)
			require.Empty(t, counts.Warnings)
			m, err := s.Replica.Metrics(t.Context())
			require.NoError(t, err)
			require.Greater(t, m["deliverystat_events_forwarded_total"], float64(len(parcels)/2))
		})
	}
}

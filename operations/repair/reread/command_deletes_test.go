package reread_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// The connector lags: its records are a minute old, and the changes in them an hour.
func TestRereadAppliesTombstonesAndMarksInTheOrderOfTheLog(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	row := func(id, status string, ago time.Duration) clitest.Record {
		r := scan(id, status, ago)
		r.Ago = time.Minute
		return r
	}
	tombstone := func(id string) clitest.Record { return clitest.Record{Key: id, Value: "null", Ago: time.Minute} }
	marked := row("marked", "CREATED", 50*time.Minute)
	marked.Value = `{"gone":true,` + marked.Value[1:]
	s := correctedShop(t, "{delivery_id: parcel, status: state, occurred_at: at, zone: UTC, region: depot, deleted: remove, removed: {gone: [true]}}", 4,
		row("deleted", "CREATED", time.Hour), tombstone("deleted"),
		row("again", "CREATED", time.Hour), tombstone("again"), row("again", "ASSIGNED", 50*time.Minute),
		row("older", "DELIVERED", 2*time.Hour), row("closed", "DELIVERED", time.Hour), tombstone("closed"), tombstone("unknown"),
		row("marked", "CREATED", time.Hour), marked,
		row("stale", "ASSIGNED", 50*time.Minute), tombstone("stale"), row("stale", "CREATED", time.Hour))

	got := s.repair(s.awaitState(4, 0, profileChanged))

	require.Zero(t, got.Code, got.Stderr)
	counts := s.awaitState(1, 0)
	require.EqualValues(t, 1, counts.Get("counts.ASSIGNED").Int(), counts.Raw)
	require.EqualValues(t, 2, counts.Get("closed.DELIVERED").Int(), counts.Raw)
	s.RequireVerified(t, s.flags...)
	export := clitest.ExportHeader + clitest.ExportRow("again", "ASSIGNED", 50*time.Minute) + clitest.ExportRow("older", "DELIVERED", 2*time.Hour)
	compared := clitest.InvokeWithInput(t, export, append([]string{"reconcile", "-", "--as-of=now", s.Broker}, s.flags...)...)
	require.Zero(t, compared.Code, "the cleanup of closed is no difference: %s%s", compared.Stdout, compared.Stderr)
	ends := s.ends("delivery-events")
	require.Zero(t, clitest.Invoke(t, append([]string{"reread", s.Broker}, s.flags...)...).Code)
	s.awaitState(1, 0)
	require.Equal(t, ends, s.ends("delivery-events"), "a second run finds nothing to replace")
}

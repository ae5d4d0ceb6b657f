package reread_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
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

func TestRereadAgreesWithTheCommitTimesOfDeletesWithoutAProfile(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	t.Run("sources", func(t *testing.T) {
		t.Parallel()
		address := kafkatest.StartBroker(t)
		kafkatest.MakeTopic(t, address, "orders", 1, nil)
		kafkatest.MakeTopic(t, address, "scans", 1, nil)
		s := &shop{t: t, client: kafkatest.ClientOf(t, address), flags: []string{"--sources=orders,scans"}}
		s.Served = clitest.ServeAt(t, address, "2", s.flags...)
		s.checkCommittedDeletes("orders", "scans")
	})
	t.Run("the input", func(t *testing.T) {
		t.Parallel()
		s := &shop{t: t, Served: clitest.ServeFor(t, "1")}
		s.client = kafkatest.ClientOf(t, s.Address)
		s.checkCommittedDeletes("delivery-events", "delivery-events")
	})
}

// checkCommittedDeletes deletes three rows 45 minutes ago, of which one is inserted again and one is scanned later.
func (s *shop) checkCommittedDeletes(changes, scans string) {
	t := s.t
	change := func(id, op string, committed time.Duration) clitest.Record {
		row, at := clitest.OldEvent(id, "PICKED_UP", time.Hour).Value, time.Now().Add(-committed).UnixMilli()
		field := map[bool]string{false: "after", true: "before"}[op == "d"]
		return clitest.Record{Key: id, Value: fmt.Sprintf(`{"op":%q,%q:%s,"source":{"connector":"postgresql","ts_ms":%d,"lsn":%d}}`, op, field, row, at, at)}
	}
	clitest.SendTo(t, s.Address, scans, clitest.OldEvent("again", "DELIVERING", 50*time.Minute), clitest.OldEvent("later", "DELIVERING", 40*time.Minute))
	s.awaitState(2, 0)
	clitest.SendTo(t, s.Address, changes,
		change("deleted", "c", time.Hour), change("deleted", "d", 45*time.Minute),
		change("later", "c", time.Hour), change("later", "d", 45*time.Minute),
		change("again", "c", time.Hour), change("again", "d", 45*time.Minute), change("again", "c", 45*time.Minute),
		change("kept", "c", time.Hour))
	clitest.Eventually(t, "the changes are counted", func() (string, bool) {
		status := s.DeliveryField(t, "kept", "status")
		return status, status == "PICKED_UP"
	})
	s.awaitState(3, 0)
	clitest.SendTo(t, s.Address, scans, clitest.OldEvent("deleted", "DELIVERING", 47*time.Minute), clitest.OldEvent("last", "CREATED", time.Minute))
	clitest.Eventually(t, "the scans are counted", func() (string, bool) {
		status := s.DeliveryField(t, "last", "status")
		return status, status == "CREATED"
	})

	s.RequireVerified(t, s.flags...)
	require.EqualValues(t, 2, s.awaitState(4, 0).Get("counts.DELIVERING").Int())
	require.Contains(t, s.reread().Stdout, "corrected 0 deliveries.")
}

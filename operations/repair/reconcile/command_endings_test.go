package reconcile_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// fromSeoul is e with that region.
func fromSeoul(e clitest.Record) clitest.Record {
	e.Value = strings.TrimSuffix(e.Value, "}") + `,"region":"seoul"}`
	return e
}

// closedByHand is the record that close has written so long ago. The row of a closing by hand stays for a day after its request.
func closedByHand(id string, ago time.Duration) clitest.Record {
	e, asOf := clitest.OldEvent(id, "CANCELLED", ago), time.Now().Add(-ago).UTC().Format(time.RFC3339Nano)
	e.Value = `{"deliverystat_correction":{"kind":"close","by":"Kim","reason":"duplicate","as_of":"` + asOf + `"},` + e.Value[1:]
	return e
}

func TestReconcileComparesWithEndings(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", "--dimensions=region")
	clitest.Send(t, s.Address, clitest.OldEvent("expired", "DELIVERED", 45*clitest.Day), fromSeoul(clitest.OldEvent("abandoned", "PICKED_UP", 20*clitest.Day)))
	for _, id := range []string{"rated", "returned", "returning", "reused", "by-hand"} {
		clitest.Send(t, s.Address, fromSeoul(clitest.OldEvent(id, "PICKED_UP", 6*clitest.Day)))
	}
	for _, id := range []string{"rated", "returned", "returning", "reused"} {
		clitest.Send(t, s.Address, clitest.OldEvent(id, "DELIVERED", 5*clitest.Day))
	}
	clitest.Send(t, s.Address, closedByHand("by-hand", 5*clitest.Day))
	s.EvictUntilToday(t, "by-hand")
	s.AwaitCounts(t, map[string]int{"CREATED": 1})
	export := clitest.ExportHeader + clitest.ExportRow("today", "CREATED", time.Minute) + clitest.ExportRow("expired", "DELIVERED", 45*clitest.Day) +
		clitest.ExportRow("rated", "DELIVERED", time.Hour) + clitest.ExportRow("returned", "RETURNED", 5*clitest.Day-time.Hour) + clitest.ExportRow("returning", "RETURNING", time.Hour) +
		clitest.ExportRow("reused", "CREATED", time.Hour) + clitest.ExportRow("by-hand", "PICKED_UP", 6*clitest.Day) + clitest.ExportRow("abandoned", "DELIVERED", 19*clitest.Day) +
		clitest.ExportRow("unseen", "DELIVERED", 10*clitest.Day) + clitest.ExportRow("ancient", "ASSIGNED", 50*clitest.Day)

	require.Equal(t, map[string]string{
		"returned": "other_status missed_event", "returning": "other_status missed_event", "reused": "other_status missed_event",
		"by-hand": "other_status closed_by_hand", "abandoned": "other_status missed_event", "unseen": "missing never_seen", "ancient": "missing abandoned",
	}, clitest.Causes(t, s.Reconcile(t, export, "--as-of=now", "--output=json")))
	got := s.Reconcile(t, export, "--as-of=now", "--apply")

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, "\n2 equal, ")
	require.Contains(t, got.Stdout, "\n1 closed rows not compared")
	s.AwaitCounts(t, map[string]int{"CREATED": 2, "RETURNING": 1, "PICKED_UP": 1, "ASSIGNED": 1})
	for id, want := range map[string]string{"returning": "seoul", "by-hand": "seoul", "reused": ""} {
		require.Equal(t, want, s.DeliveryField(t, id, "dimensions.region"), id)
	}
	for id, want := range map[string]string{"returned": "RETURNED seoul", "abandoned": "DELIVERED seoul"} { // evicted again at once
		all := s.Values(t, "delivery-summaries").Get(`#(delivery_id=="` + id + `")#`).Array()
		require.Equal(t, want, all[len(all)-1].Get("outcome").Str+" "+all[len(all)-1].Get("region").Str, id)
	}
	require.Contains(t, s.Reconcile(t, export, "--as-of=now", "--apply").Stdout, "9 equal, 0 moved after the export, 0 different\n")
	s.RequireVerified(t)
	require.Equal(t, []string{"ancient"}, s.AcceptedLate(t), "only what is beyond the reach")
}

func TestReconcileNamesTheOlderClosingsWithAnotherRegion(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", "--dimensions=region")
	export := "delivery_id,status,occurred_at,region\n"
	for id, region := range map[string]string{"same": "seoul", "other": "busan", "empty": ""} {
		clitest.Send(t, s.Address, fromSeoul(clitest.OldEvent(id, "DELIVERED", 5*clitest.Day)))
		export += clitest.WithFields(clitest.ExportRow(id, "DELIVERED", 5*clitest.Day), region)
	}
	clitest.Send(t, s.Address, clitest.OldEvent("without", "DELIVERED", 5*clitest.Day))
	export += clitest.WithFields(clitest.ExportRow("without", "DELIVERED", 5*clitest.Day), "busan")
	s.EvictUntilToday(t, "other")
	s.AwaitCounts(t, map[string]int{"CREATED": 1})

	got := s.Reconcile(t, export, "--as-of=now", "--partial")

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, "region of 1 older closed deliveries (it differs")
}

func TestReconcileStartsANewDeliveryAfterAFinalStatus(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	profile := filepath.Join(t.TempDir(), "final.yaml")
	clitest.WriteFile(t, profile, "name: final\nfinal: [DELIVERED]\n")
	profile = "--profile=" + profile
	s := clitest.ServeFor(t, "1", profile)
	clitest.Send(t, s.Address, clitest.OldEvent("reused", "DELIVERED", 5*clitest.Day))
	s.EvictUntilToday(t, "reused", profile)
	clitest.Send(t, s.Address, clitest.Event("recent", "DELIVERED", 2*time.Hour))
	export := clitest.ExportHeader + clitest.ExportRow("reused", "PICKED_UP", time.Hour) + clitest.ExportRow("recent", "RETURNING", time.Hour)

	got := s.Reconcile(t, export, "--apply", "--partial", "--output=json", profile)

	require.Equal(t, map[string]string{"reused": "other_status missed_event", "recent": "other_status final_status"}, clitest.Causes(t, got))
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "PICKED_UP": 1, "DELIVERED": 1})
	s.RequireVerified(t, profile)
}

func TestAnExportOfSomeDaysAgoRevivesNothing(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.OldEvent("a", "PICKED_UP", 4*clitest.Day), clitest.OldEvent("a", "DELIVERED", 3*clitest.Day))
	s.EvictUntilToday(t, "a")
	export := clitest.ExportHeader + clitest.ExportRow("a", "PICKED_UP", 4*clitest.Day)

	got := s.Reconcile(t, export, "--apply")
	require.Equal(t, 2, got.Code, got.Stdout)
	require.Contains(t, got.Stderr, "the export is too old")

	got = s.Reconcile(t, export, "--apply", "--as-of=now")
	require.Equal(t, 1, got.Code, got.Stdout)
	require.Contains(t, got.Stdout, "1 newer_event")
	require.Equal(t, map[string]int{"CREATED": 1}, s.NonZero(t))
}

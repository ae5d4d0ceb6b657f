package reconcile_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// profileFile returns the path of a profile with this text after its name.
func profileFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "profile.yaml")
	clitest.WriteFile(t, path, "name: mine\n"+text+"\n")
	return path
}

// Six parcels ended before the topic begins, and were rated an hour ago.
func TestMappingATimeColumnDoesNotMakeItTheTimeOfAClosing(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Event("live", "CREATED", time.Minute))
	rows, stated := clitest.ExportRow("live", "CREATED", time.Minute), clitest.WithFields(clitest.ExportRow("live", "CREATED", time.Minute), "")
	for i := range 6 {
		row := fmt.Sprint("P-", i, ",DELIVERED,", timeAgo(time.Hour), "\n")
		rows, stated = rows+row, stated+clitest.WithFields(row, timeAgo(time.Hour))
	}
	mapping := func(column string) string {
		return "--file-profile=" + profileFile(t, "event: {delivery_id: no, status: state, occurred_at: "+column+"}")
	}

	for _, column := range []string{"last_updated", "lastUpdatedAt", "date_updated", "changed_at", "upd_dt", "updated_at"} {
		got := s.Reconcile(t, "no,state,"+column+"\n"+rows, "--apply", mapping(column))

		require.Zero(t, got.Code, got.Stderr)
		require.Regexp(t, "not proved by this export: the closing times of 6 rows .* AS closed_at", got.Stdout, column)
		s.AwaitCounts(t, map[string]int{"CREATED": 1})
	}

	got := s.Reconcile(t, "no,state,upd_dt,closed_at\n"+stated, "--apply", "--output=json", mapping("upd_dt"))
	require.Zero(t, got.Code, got.Stderr)
	require.Regexp(t, onlyStuckUnproved, gjson.Get(got.Stdout, "not_proved").Raw)
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "DELIVERED": 6})
}

func TestReconcileRefusesAColumnOfWhichNoValueCanBeRead(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	promise, header := time.Now().Add(time.Hour).UTC().Truncate(time.Second), "delivery_id,status,occurred_at,"
	var rows []string
	for i := range 20 {
		e := clitest.Event(fmt.Sprint("P-", i), "CREATED", time.Hour)
		e.Value = strings.TrimSuffix(e.Value, "}") + `,"promised_by":"` + promise.Format(time.RFC3339) + `"}`
		clitest.Send(t, s.Address, e)
		rows = append(rows, clitest.ExportRow(e.Key, "CREATED", time.Hour))
	}
	all := func(rows []string, cell string) (export string) {
		for _, row := range rows {
			export += clitest.WithFields(row, cell)
		}
		return export
	}

	for _, column := range []string{"promised_by", "starts_at"} {
		for _, cell := range []string{promise.Add(clitest.Day).Format(time.DateTime), "05/01/2027 12:00", "46392.5", promise.Format(time.DateOnly)} {
			got := s.Reconcile(t, header+column+"\n"+all(rows, cell), "--apply")

			require.Equal(t, 2, got.Code, cell+got.Stdout)
			require.Contains(t, got.Stderr, "no value of "+column+" can be read, such as in line 2: ")
		}
	}
	got := s.Reconcile(t, header+"closed_at\n"+all(rows, "")+clitest.WithFields(clitest.ExportRow("done", "DELIVERED", time.Hour), "yes"))
	require.Equal(t, 2, got.Code, got.Stdout)
	require.Contains(t, got.Stderr, "no value of closed_at can be read, such as in line 22: ")

	zoneless := header + "promised_by\n" + all(rows, promise.Format(time.DateTime))
	require.Contains(t, s.Reconcile(t, zoneless).Stderr, "--zone")
	got = s.Reconcile(t, zoneless, "--zone=UTC", "--output=json")
	require.Zero(t, got.Code, got.Stderr)
	require.Equal(t, "[]", gjson.Get(got.Stdout, "not_proved").Raw)

	got = s.Reconcile(t, header+"promised_by\n"+all(rows[:2], "soon")+all(rows[2:5], "")+all(rows[5:], promise.Format(time.RFC3339)))
	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "not proved by this export: promised_by of 2 deliveries (the value cannot be read); promised_by of 3 live deliveries (it has no value)\n")

	got = clitest.InvokeWithInput(t, zoneless, "import", "-", s.Broker, "--dry-run")
	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "promised_by or starts_at was ignored in 20 rows")
}

func TestReconcileReadsTheRegionUnderAnyProfile(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", "--dimensions=region")
	clitest.Send(t, s.Address, fromSeoul(clitest.Event("a", "CREATED", time.Hour)))
	at := timeAgo(time.Hour)
	for _, mapping := range []string{
		"final: [DELIVERED]",
		"event: {zone: UTC}",
		"event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, region: area}",
		"event: {delivery_id: parcel.no, status: parcel.state, occurred_at: at, region: parcel.area}",
	} {
		profile := "--file-profile=" + profileFile(t, mapping)
		row := `{"delivery_id":"a","status":"CREATED","occurred_at":"` + at + `",`
		for _, export := range []string{"delivery_id,status,occurred_at,region\na,CREATED," + at + ",11\n", row + `"REGION":"11"}`, row + `"region":11}`} {
			got := s.Reconcile(t, export, "--as-of=now", "--output=json", profile)

			require.Equal(t, `region "11", deliverystat "seoul"`, gjson.Get(got.Stdout, "differences.0.detail").Str, mapping+export+got.Stdout+got.Stderr)
		}
		got := s.Reconcile(t, row+`"region":{"code":11}}`, profile)
		require.Equal(t, 2, got.Code, mapping+got.Stdout)
		require.Contains(t, got.Stderr, "no value of region can be read")
	}
}

func TestReconcileAddsTheNewDeliveriesOfReusedIDs(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	profile := "--profile=" + profileFile(t, "final: [DELIVERED]")
	s := clitest.ServeFor(t, "1", profile)
	export := clitest.ExportHeader + clitest.ExportRow("today", "CREATED", time.Minute)
	for _, id := range []string{"a", "b", "c"} {
		clitest.Send(t, s.Address, clitest.OldEvent(id, "DELIVERED", 4*clitest.Day))
		export += clitest.ExportRow(id, "DELIVERED", 4*clitest.Day) + clitest.ExportRow(id, "CREATED", time.Hour)
	}
	s.EvictUntilToday(t, "c", profile)

	got := s.Reconcile(t, export, "--apply", profile)

	require.Contains(t, got.Stdout, "3 corrected, 0 remaining", got.Stderr)
	require.Contains(t, got.Stdout, "\nBefore the corrections:\nSTATUS ")
	s.AwaitCounts(t, map[string]int{"CREATED": 4})
	require.Zero(t, s.Reconcile(t, export, profile).Code)
}

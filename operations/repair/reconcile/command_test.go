package reconcile_test

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestReconcileNamesEachDifferenceAndCorrectsIt(t *testing.T) {
	s := clitest.ServeFor(t, "1", "--dimensions=region")
	clitest.Send(t, s.Address, clitest.OldEvent("silent", "PICKED_UP", 7*clitest.Day+time.Hour), clitest.OldEvent("evicted", "DELIVERED", 3*clitest.Day),
		clitest.Event("same", "CREATED", time.Hour), clitest.Event("behind", "CREATED", time.Hour), clitest.Event("ghost", "DELIVERING", time.Hour),
		clitest.Event("ended", "DELIVERING", time.Hour), clitest.Event("rejected", "CREATED", time.Hour),
		clitest.Record{Key: "rejected", Value: `{"delivery_id":"rejected","status":"ASSIGNED","occurred_at":"yesterday"}`},
		clitest.Event("moved", "CREATED", time.Hour), clitest.Event("moved", "ASSIGNED", time.Minute), clitest.Event("new", "CREATED", time.Minute))
	export := clitest.ExportHeader + clitest.ExportRow("silent", "PICKED_UP", 7*clitest.Day+time.Hour) + clitest.ExportRow("evicted", "DELIVERED", 3*clitest.Day) +
		clitest.ExportRow("same", "CREATED", time.Hour) + clitest.ExportRow("behind", "picked up", 30*time.Minute) + clitest.ExportRow("ended", "DELIVERED", 20*time.Minute) +
		clitest.ExportRow("rejected", "ASSIGNED", 40*time.Minute) + clitest.ExportRow("moved", "CREATED", time.Hour) +
		clitest.ExportRow("before-topic", "ASSIGNED", 5*clitest.Day) + clitest.ExportRow("ancient", "ASSIGNED", 10*clitest.Day)

	got := s.Reconcile(t, export, "--output=json")

	require.Equal(t, 1, got.Code, got.Stderr)
	require.Equal(t, map[string]string{
		"silent": "missing abandoned", "ancient": "missing abandoned", "before-topic": "missing never_seen",
		"behind": "other_status missed_event", "ended": "other_status missed_event", "rejected": "other_status dead_letter",
		"ghost": "live_only_here missed_event",
	}, clitest.Causes(t, got))
	text := clitest.Columns(s.Reconcile(t, export).Stdout)
	require.Contains(t, text, "STATUS|EXPORT|DELIVERYSTAT|MOVED|DIFFERENCE\nCREATED|2|4|0|+2\nASSIGNED|3|1|+1|-3\n")
	require.Contains(t, text, "2 equal, 2 moved after the export, 7 different: 3 missing in deliverystat, 1 live only in deliverystat, 3 in another status\n")
	require.Contains(t, text, "\nbehind|other_status|PICKED_UP|CREATED|missed_event\n")

	got = s.Reconcile(t, export, "--apply")
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "6 corrected, 1 remaining")
	require.Contains(t, got.Stderr, "--close-missing=STATUS closes the deliveries that it lacks")

	got = s.Reconcile(t, export, "--apply", "--close-missing=canceled", "--reason=first day")
	require.Equal(t, 0, got.Code, got.Stderr)
	s.AwaitCounts(t, map[string]int{"CREATED": 2, "ASSIGNED": 4, "PICKED_UP": 2, "DELIVERED": 1, "CANCELLED": 1})
	_, ghost := clitest.Get(t, "http://"+s.HTTP+"/v1/deliveries/ghost")
	require.Contains(t, ghost, `"correction":{"kind":"reconcile","by":"night job","reason":"first day","as_of":"`)
	_, ancient := clitest.Get(t, "http://"+s.HTTP+"/v1/deliveries/ancient")
	require.WithinDuration(t, time.Now().Add(-10*clitest.Day), gjson.Get(ancient, "since").Time(), 10*time.Minute)

	_, before := clitest.Get(t, "http://"+s.HTTP+"/v1/counts")
	got = s.Reconcile(t, export, "--apply", "--close-missing=CANCELLED")
	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "0 corrected, 0 remaining")
	position, _, _ := strings.Cut(before[strings.Index(before, `"position":"`)+12:], `"`)
	require.Contains(t, s.Reconcile(t, export).Stdout, "deliverystat at position "+position+"\n")

	verified := clitest.Invoke(t, "verify", s.Broker, "--from=events")
	require.Equal(t, 0, verified.Code, verified.Stdout+verified.Stderr)
	explained := clitest.Invoke(t, "explain", s.Broker, "ghost")
	require.Equal(t, 0, explained.Code, explained.Stderr)
	require.Contains(t, explained.Stdout, "a correction with reconcile by night job (first day)")
}

func TestReconcileKeepsWhatItCannotJudge(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "2")
	var export string
	for i := range 12 {
		id := fmt.Sprintf("%04d", i)
		clitest.Send(t, s.Address, clitest.Event(id, "CREATED", time.Hour))
		export += clitest.ExportRow(id, "CREATED", time.Hour)
	}
	clitest.Send(t, s.Address, clitest.Event("last", "CREATED", time.Minute))
	s.AwaitCounts(t, map[string]int{"CREATED": 13})
	last := clitest.ExportRow("last", "CREATED", time.Minute)
	apply := []string{"--apply", "--close-missing=CANCELLED"}

	for name, c := range map[string]struct {
		export string
		code   int
		says   string
	}{
		"no output":     {"", 2, "the export is empty, but deliverystat has 13 live deliveries"},
		"only a header": {clitest.ExportHeader, 2, "would close 13 of 13 live deliveries, so the export may be empty"},
		"cut off":       {clitest.ExportHeader + last, 2, "would close 12 of 13 live deliveries"},
		"too old":       {clitest.ExportHeader + clitest.ExportRow("x", "CREATED", 2*clitest.Day), 2, "the export is too old"},
		"leading zeros": {clitest.ExportHeader + clitest.ExportRow("11", "CREATED", time.Hour), 2, `line 2 has the delivery ID "11", but the table has "0011"`},
		"shortened ID":  {clitest.ExportHeader + clitest.ExportRow("6.01234E+12", "CREATED", time.Hour), 2, "line 2: a spreadsheet has shortened"},
		"bad rows":      {clitest.ExportHeader + clitest.ExportRow("x", "CREATED", time.Hour) + "y,CREATED,soon\nz,,2026-12-01T00:00:00Z\n", 2, "line 4: status is missing"},
		"only an ID":    {clitest.ExportHeader + export + "last,,\n", 2, "line 14: status is missing"},
		"no zone":       {clitest.ExportHeader + "x,CREATED,2026-12-01 10:00:00\n", 2, "line 2: the time has no zone: set --zone"},
		"future":        {clitest.ExportHeader + clitest.ExportRow("x", "CREATED", -9*time.Hour), 2, "in the future: check the time zone"},
		"unknown":       {clitest.ExportHeader + export + clitest.ExportRow("last", "COMPLETE", time.Second), 1, "1 unknown_status"},
	} {
		got := s.Reconcile(t, c.export, apply...)
		require.Equal(t, c.code, got.Code, name+got.Stdout+got.Stderr)
		require.Contains(t, got.Stdout+got.Stderr, c.says, name)
		require.Equal(t, map[string]int{"CREATED": 13}, s.NonZero(t), name)
	}
	for name, c := range map[string]struct{ export, says string }{
		"an old export with --as-of=now": {clitest.ExportRow("ended", "CREATED", 30*clitest.Day), "looks older than --as-of says"},
		"other IDs":                      {strings.ReplaceAll("\n"+export, "\n00", "\nX")[1:] + last, "its IDs may not be those of the events"},
	} {
		got := s.Reconcile(t, clitest.ExportHeader+c.export, "--apply", "--as-of=now")
		require.Equal(t, 2, got.Code, name)
		require.Contains(t, got.Stderr, c.says, name)
	}
	require.Equal(t, 0, s.Reconcile(t, clitest.ExportHeader+last, "--partial").Code)
	var shifted string
	for i := range 12 {
		shifted += clitest.ExportRow(fmt.Sprintf("%04d", i), "CREATED", 10*time.Hour)
	}
	require.Contains(t, s.Reconcile(t, clitest.ExportHeader+shifted).Stderr, "differ from those of their events by -9h0m0s")

	// A mistaken mass close is undone by the complete export.
	require.Equal(t, 0, s.Reconcile(t, clitest.ExportHeader+last, append(apply, "--allow-mass-close")...).Code)
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "CANCELLED": 12})
	undone := s.Reconcile(t, clitest.ExportHeader+export+last, apply...)
	require.Equal(t, 0, undone.Code)
	require.Contains(t, undone.Stdout, "12 closed_as_missing")
	s.AwaitCounts(t, map[string]int{"CREATED": 13})
}

// A rating or an invoice updates the row of a delivery that was counted and evicted days ago.
func TestReconcileDoesNotCountAnUpdatedRowTwice(t *testing.T) {
	testtier.Slow(t)
	t.Run("without endings", func(t *testing.T) { reconcileAnUpdatedRow(t, 3*clitest.Day, clitest.Day, clitest.NoEndings) })
	t.Run("beyond their reach", func(t *testing.T) { reconcileAnUpdatedRow(t, 40*clitest.Day, 30*clitest.Day) })
}

// reconcileAnUpdatedRow tests a delivery that ended so long ago, in a table that knows those of a shorter period.
func reconcileAnUpdatedRow(t *testing.T, ended, period time.Duration, flags ...string) {
	t.Helper()
	s := clitest.ServeFor(t, "1", flags...)
	clitest.Send(t, s.Address, clitest.OldEvent("rated", "DELIVERED", ended), clitest.Event("odd", "ON_HOLD", time.Minute))
	require.Contains(t, s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("odd", "CREATED", period)).Stderr, "the export is too old")
	rated := clitest.ExportRow("rated", "DELIVERED", time.Hour)

	got := s.Reconcile(t, "delivery_id,status,updated_at\n"+rated+clitest.ExportRow("odd", "on_hold", time.Minute), "--apply")

	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "not proved by this export: the closing times of 1 rows that deliverystat lacks")
	s.AwaitCounts(t, map[string]int{"UNKNOWN": 1})
	got = s.Reconcile(t, clitest.ExportHeader+rated+clitest.ExportRow("odd", "COMPLETED", time.Second), "--output=json")
	require.Equal(t, map[string]string{"rated": "missing never_seen", "odd": "other_status unknown_status"}, clitest.Causes(t, got))
}

func TestReconcileTimesOutOnAQueryThatHangs(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "1")
	stdin, query := io.Pipe()
	defer func() { require.NoError(t, query.Close()) }()

	got := clitest.InvokeReading(t, stdin, "reconcile", "-", s.Broker, "--timeout=1s")

	require.NotZero(t, got.Code)
	require.Contains(t, got.Stderr, "deadline exceeded")
}

func TestReconcileWaitsForAnEventInFlight(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Event("a", "CREATED", time.Hour))
	file := filepath.Join(t.TempDir(), "export.csv")
	clitest.WriteFile(t, file, clitest.ExportHeader+clitest.ExportRow("a", "ASSIGNED", time.Second))
	require.Equal(t, 1, clitest.Invoke(t, "reconcile", file, s.Broker, "--in-flight=0s").Code)

	done := make(chan clitest.Outcome)
	go func() { done <- clitest.Invoke(t, "reconcile", file, s.Broker, "--in-flight=1h") }()
	require.Equal(t, 1, clitest.Invoke(t, "reconcile", file, s.Broker, "--in-flight=0s").Code) // takes as long as the other needs to start waiting
	clitest.Send(t, s.Address, clitest.Event("a", "ASSIGNED", time.Second))

	got := <-done
	require.Equal(t, 0, got.Code, got.Stdout+got.Stderr)
}

func TestReconcileCSVKeepsFormulasAsText(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Event("a", "CREATED", time.Minute))
	at := time.Now().UTC().Truncate(time.Second).Format(time.RFC3339)

	got := s.Reconcile(t, clitest.ExportHeader+`"=HYPERLINK(""x"",1)",@SUM(A1),`+at+"\na,CREATED,"+at+"\n", "--output=csv")

	require.Equal(t, "delivery_id,difference,export_status,export_time,line,table_status,table_time,cause,detail,corrected\n"+
		`"'=HYPERLINK(""x"",1)",missing,'@SUM(A1),`+at+",2,,,unknown_status,,false\n", got.Stdout)
	require.Contains(t, got.Stderr, "STATUS")
}

// An input with a profile cannot read native events, and a converter's keys hash to other partitions.
func TestCorrectionsReachAnInputWithItsOwnFormatAndKeys(t *testing.T) {
	testtier.Slow(t)
	profile := filepath.Join(t.TempDir(), "acme.yaml")
	clitest.WriteFile(t, profile, "name: acme\nevent: {delivery_id: parcel.no, status: parcel.state, occurred_at: at}\n")
	s := clitest.ServeFor(t, "7", "--profile="+profile)
	export := clitest.ExportHeader
	for i := range 10 {
		id := fmt.Sprint("P-", i)
		clitest.Send(t, s.Address, clitest.Record{
			Key:   `{"schema":{"type":"string","optional":false},"payload":"` + id + `"}`,
			Value: `{"parcel":{"no":"` + id + `","state":"CREATED"},"at":"` + time.Now().Add(-time.Hour).Format(time.RFC3339) + `"}`,
		})
		export += clitest.ExportRow(id, "PICKED_UP", time.Minute)
	}

	got := s.Reconcile(t, export+clitest.ExportRow("P-new", "CREATED", time.Minute), "--apply", "--profile="+profile)
	require.Equal(t, 0, got.Code, got.Stdout+got.Stderr)
	got = clitest.Invoke(t, "close", "P-1", "P-2", "--status=FAILED", "--reason=lost", s.Broker, "--profile="+profile)
	require.Equal(t, 0, got.Code, got.Stdout+got.Stderr)

	s.AwaitCounts(t, map[string]int{"PICKED_UP": 8, "CREATED": 1, "FAILED": 2})
	verified := clitest.Invoke(t, "verify", s.Broker, "--from=events", "--profile="+profile)
	require.Equal(t, 0, verified.Code, verified.Stdout+verified.Stderr)
}

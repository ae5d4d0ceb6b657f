package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

const day = 24 * time.Hour

// feed runs a command with text on standard input.
func feed(t *testing.T, stdin string, args ...string) outcome {
	t.Helper()
	var stdout, stderr buffer
	code := run(t.Context(), process{args: args, stdin: strings.NewReader(stdin), stdout: &stdout, stderr: &stderr})
	return outcome{code, stdout.String(), stderr.String()}
}

const exportHeader = "delivery_id,status,occurred_at\n"

// exported is a row of an export that changed so long ago.
func exported(id, status string, ago time.Duration) string {
	return id + "," + status + "," + time.Now().Add(-ago).UTC().Format(time.RFC3339Nano) + "\n"
}

// old is an event that was also produced so long ago.
func old(id, status string, ago time.Duration) sent {
	e := event(id, status, ago)
	e.ago = ago
	return e
}

func (s *served) reconcile(t *testing.T, export string, flags ...string) outcome {
	t.Helper()
	return feed(t, export, append([]string{"reconcile", "-", s.broker, "--in-flight=0s", "--by=night job"}, flags...)...)
}

// nonZero returns the live and closed counts of the first response, without waiting.
func (s *served) nonZero(t *testing.T) map[string]int {
	t.Helper()
	var response struct{ Counts, Closed map[string]int }
	_, body := get(t, "http://"+s.http+"/v1/counts")
	require.NoError(t, json.Unmarshal([]byte(body), &response))
	all := map[string]int{}
	for _, counts := range []map[string]int{response.Counts, response.Closed} {
		for status, n := range counts {
			if n != 0 {
				all[status] = n
			}
		}
	}
	return all
}

func (s *served) awaitCounts(t *testing.T, want map[string]int) {
	t.Helper()
	eventually(t, fmt.Sprint("the counts are ", want), func() (string, bool) {
		got := fmt.Sprint(s.nonZero(t))
		return got, got == fmt.Sprint(want)
	})
}

// causes returns "difference cause" by delivery ID, from the output of --output=json.
func causes(t *testing.T, got outcome) map[string]string {
	t.Helper()
	var report struct {
		Differences []struct {
			ID                string `json:"delivery_id"`
			Difference, Cause string
		}
	}
	require.NoError(t, json.Unmarshal([]byte(got.stdout), &report), got.stdout+got.stderr)
	all := map[string]string{}
	for _, d := range report.Differences {
		all[d.ID] = d.Difference + " " + d.Cause
	}
	return all
}

func TestReconcileNamesEachDifferenceAndCorrectsIt(t *testing.T) {
	s := serveFor(t, "1", "--dimensions=region")
	send(t, s.address, old("silent", "PICKED_UP", 7*day+time.Hour), old("evicted", "DELIVERED", 3*day),
		event("same", "CREATED", time.Hour), event("behind", "CREATED", time.Hour), event("ghost", "DELIVERING", time.Hour),
		event("ended", "DELIVERING", time.Hour), event("rejected", "CREATED", time.Hour),
		sent{key: "rejected", value: `{"delivery_id":"rejected","status":"ASSIGNED","occurred_at":"yesterday"}`},
		event("moved", "CREATED", time.Hour), event("moved", "ASSIGNED", time.Minute), event("new", "CREATED", time.Minute))
	export := exportHeader + exported("silent", "PICKED_UP", 7*day+time.Hour) + exported("evicted", "DELIVERED", 3*day) +
		exported("same", "CREATED", time.Hour) + exported("behind", "picked up", 30*time.Minute) + exported("ended", "DELIVERED", 20*time.Minute) +
		exported("rejected", "ASSIGNED", 40*time.Minute) + exported("moved", "CREATED", time.Hour) +
		exported("before-topic", "ASSIGNED", 5*day) + exported("ancient", "ASSIGNED", 10*day)

	got := s.reconcile(t, export, "--output=json")

	require.Equal(t, 1, got.code, got.stderr)
	require.Equal(t, map[string]string{
		"silent": "missing abandoned", "ancient": "missing abandoned", "before-topic": "missing never_seen",
		"behind": "other_status missed_event", "ended": "other_status missed_event", "rejected": "other_status dead_letter",
		"ghost": "live_only_here missed_event",
	}, causes(t, got))
	text := columns(s.reconcile(t, export).stdout)
	require.Contains(t, text, "STATUS|EXPORT|TABLE|MOVED|DIFFERENCE\nCREATED|2|4|0|+2\nASSIGNED|3|1|+1|-3\n")
	require.Contains(t, text, "2 equal, 2 moved after the export, 7 different: 3 missing here, 1 live only here, 3 in another status\n")
	require.Contains(t, text, "\nbehind|other_status|PICKED_UP|CREATED|missed_event\n")

	got = s.reconcile(t, export, "--apply")
	require.Equal(t, 1, got.code)
	require.Contains(t, got.stdout, "6 corrected, 1 remaining")
	require.Contains(t, got.stderr, "--close-missing=STATUS closes the deliveries that it lacks")

	got = s.reconcile(t, export, "--apply", "--close-missing=canceled", "--reason=first day")
	require.Equal(t, 0, got.code, got.stderr)
	s.awaitCounts(t, map[string]int{"CREATED": 2, "ASSIGNED": 4, "PICKED_UP": 2, "DELIVERED": 1, "CANCELLED": 1})
	_, ghost := get(t, "http://"+s.http+"/v1/deliveries/ghost")
	require.Contains(t, ghost, `"correction":{"kind":"reconcile","by":"night job","reason":"first day","as_of":"`)
	_, ancient := get(t, "http://"+s.http+"/v1/deliveries/ancient")
	require.Contains(t, ancient, `"since":"`+time.Now().Add(-10*day).UTC().Format(time.DateOnly))

	_, before := get(t, "http://"+s.http+"/v1/counts")
	got = s.reconcile(t, export, "--apply", "--close-missing=CANCELLED")
	require.Equal(t, 0, got.code, got.stderr)
	require.Contains(t, got.stdout, "0 corrected, 0 remaining")
	position, _, _ := strings.Cut(before[strings.Index(before, `"position":"`)+12:], `"`)
	require.Contains(t, s.reconcile(t, export).stdout, "table at position "+position+"\n")

	verified := invoke(t, "verify", s.broker, "--from=events")
	require.Equal(t, 0, verified.code, verified.stdout+verified.stderr)
	explained := invoke(t, "explain", s.broker, "ghost")
	require.Equal(t, 0, explained.code, explained.stderr)
	require.Contains(t, explained.stdout, "published with reconcile by night job (first day)")
}

func TestReconcileKeepsWhatItCannotJudge(t *testing.T) {
	s := serveFor(t, "2")
	var export string
	for i := range 12 {
		id := fmt.Sprintf("%04d", i)
		send(t, s.address, event(id, "CREATED", time.Hour))
		export += exported(id, "CREATED", time.Hour)
	}
	send(t, s.address, event("last", "CREATED", time.Minute))
	s.awaitCounts(t, map[string]int{"CREATED": 13})
	last := exported("last", "CREATED", time.Minute)
	apply := []string{"--apply", "--close-missing=CANCELLED"}

	for name, c := range map[string]struct {
		export string
		code   int
		says   string
	}{
		"no output":     {"", 2, "would close 13 of 13 live deliveries"},
		"only a header": {exportHeader, 2, "would close 13 of 13 live deliveries"},
		"cut off":       {exportHeader + last, 2, "would close 12 of 13 live deliveries"},
		"too old":       {exportHeader + exported("x", "CREATED", 2*day), 2, "the export is too old"},
		"leading zeros": {exportHeader + exported("11", "CREATED", time.Hour), 2, `line 2 has the delivery ID "11", but the table has "0011"`},
		"shortened ID":  {exportHeader + exported("6.01234E+12", "CREATED", time.Hour), 2, "line 2: a spreadsheet has shortened"},
		"bad rows":      {exportHeader + exported("x", "CREATED", time.Hour) + "y,CREATED,soon\nz,,2026-12-01T00:00:00Z\n", 2, "line 4: status is missing"},
		"only an ID":    {exportHeader + export + "last,,\n", 2, "line 14: status is missing"},
		"no zone":       {exportHeader + "x,CREATED,2026-12-01 10:00:00\n", 2, "line 2: the time has no zone: set --zone"},
		"future":        {exportHeader + exported("x", "CREATED", -9*time.Hour), 2, "in the future: check the time zone"},
		"newer event":   {exportHeader + exported("0000", "ASSIGNED", 2*time.Hour) + export[strings.Index(export, "0001"):] + last, 1, "1 newer_event"},
		"unknown":       {exportHeader + export + exported("last", "COMPLETE", time.Second), 1, "1 unknown_status"},
	} {
		got := s.reconcile(t, c.export, apply...)
		require.Equal(t, c.code, got.code, name+got.stdout+got.stderr)
		require.Contains(t, got.stdout+got.stderr, c.says, name)
		require.Equal(t, map[string]int{"CREATED": 13}, s.nonZero(t), name)
	}
	for name, c := range map[string]struct{ export, says string }{
		"an old export with --as-of=now": {exported("ended", "CREATED", 30*day), "looks older than --as-of says"},
		"other IDs":                      {strings.ReplaceAll("\n"+export, "\n00", "\nX")[1:] + last, "its IDs may not be those of the events"},
	} {
		got := s.reconcile(t, exportHeader+c.export, "--apply", "--as-of=now")
		require.Equal(t, 2, got.code, name)
		require.Contains(t, got.stderr, c.says, name)
	}
	require.Equal(t, 0, s.reconcile(t, exportHeader+last, "--partial").code)
	var shifted string
	for i := range 12 {
		shifted += exported(fmt.Sprintf("%04d", i), "CREATED", 10*time.Hour)
	}
	require.Contains(t, s.reconcile(t, exportHeader+shifted).stderr, "differ from those of their events by -9h0m0s")

	// A mistaken mass close is undone by the complete export.
	require.Equal(t, 0, s.reconcile(t, exportHeader+last, append(apply, "--allow-mass-close")...).code)
	s.awaitCounts(t, map[string]int{"CREATED": 1, "CANCELLED": 12})
	undone := s.reconcile(t, exportHeader+export+last, apply...)
	require.Equal(t, 0, undone.code)
	require.Contains(t, undone.stdout, "12 closed_as_missing")
	s.awaitCounts(t, map[string]int{"CREATED": 13})
}

// A rating or an invoice updates the row of a delivery that was counted and evicted days ago.
func TestReconcileDoesNotCountAnUpdatedRowTwice(t *testing.T) {
	t.Run("without endings", func(t *testing.T) { reconcileAnUpdatedRow(t, codecs.Rules3, 3*day, day) })
	t.Run("beyond their reach", func(t *testing.T) { reconcileAnUpdatedRow(t, codecs.Rules4, 40*day, 30*day) })
}

// reconcileAnUpdatedRow tests a delivery that ended so long ago, in a table that knows those of a shorter period.
func reconcileAnUpdatedRow(t *testing.T, version codecs.Rules, ended, period time.Duration) {
	t.Helper()
	s := serveAt(t, tableOfVersion(t, version, 1), "1")
	send(t, s.address, old("rated", "DELIVERED", ended), event("odd", "ON_HOLD", time.Minute))
	require.Contains(t, s.reconcile(t, exportHeader+exported("odd", "CREATED", period)).stderr, "the export is too old")
	rated := exported("rated", "DELIVERED", time.Hour)

	got := s.reconcile(t, "delivery_id,status,updated_at\n"+rated+exported("odd", "on_hold", time.Minute), "--apply")

	require.Equal(t, 0, got.code, got.stderr)
	require.Contains(t, got.stdout, "not proved by this export: the closing times of 1 rows that the table lacks")
	s.awaitCounts(t, map[string]int{"UNKNOWN": 1})
	got = s.reconcile(t, exportHeader+rated+exported("odd", "COMPLETED", time.Second), "--output=json")
	require.Equal(t, map[string]string{"rated": "missing never_seen", "odd": "other_status unknown_status"}, causes(t, got))
}

func TestReconcileTimesOutOnAQueryThatHangs(t *testing.T) {
	s := serveFor(t, "1")
	stdin, query := io.Pipe()
	defer func() { require.NoError(t, query.Close()) }()
	var stderr buffer

	code := run(t.Context(), process{args: []string{"reconcile", "-", s.broker, "--timeout=1s"}, stdin: stdin, stdout: io.Discard, stderr: &stderr})

	require.NotZero(t, code)
	require.Contains(t, stderr.String(), "deadline exceeded")
}

func TestReconcileWaitsForAnEventInFlight(t *testing.T) {
	s := serveFor(t, "1")
	send(t, s.address, event("a", "CREATED", time.Hour))
	file := filepath.Join(t.TempDir(), "export.csv")
	write(t, file, exportHeader+exported("a", "ASSIGNED", time.Second))
	require.Equal(t, 1, invoke(t, "reconcile", file, s.broker, "--in-flight=0s").code)

	done := make(chan outcome)
	go func() { done <- invoke(t, "reconcile", file, s.broker, "--in-flight=1h") }()
	require.Equal(t, 1, invoke(t, "reconcile", file, s.broker, "--in-flight=0s").code) // takes as long as the other needs to start waiting
	send(t, s.address, event("a", "ASSIGNED", time.Second))

	got := <-done
	require.Equal(t, 0, got.code, got.stdout+got.stderr)
}

func TestReconcileCSVKeepsFormulasAsText(t *testing.T) {
	s := serveFor(t, "1")
	send(t, s.address, event("a", "CREATED", time.Minute))
	at := time.Now().UTC().Truncate(time.Second).Format(time.RFC3339)

	got := s.reconcile(t, exportHeader+`"=HYPERLINK(""x"",1)",@SUM(A1),`+at+"\na,CREATED,"+at+"\n", "--output=csv")

	require.Equal(t, "delivery_id,difference,export_status,export_time,line,table_status,table_time,cause,detail,corrected\n"+
		`"'=HYPERLINK(""x"",1)",missing,'@SUM(A1),`+at+",2,,,unknown_status,,false\n", got.stdout)
	require.Contains(t, got.stderr, "STATUS")
}

// An input with a profile cannot read native events, and a converter's keys hash to other partitions.
func TestCorrectionsReachAnInputWithItsOwnFormatAndKeys(t *testing.T) {
	profile := filepath.Join(t.TempDir(), "acme.yaml")
	write(t, profile, "name: acme\nevent: {delivery_id: parcel.no, status: parcel.state, occurred_at: at}\n")
	s := serveFor(t, "7", "--profile="+profile)
	export := exportHeader
	for i := range 10 {
		id := fmt.Sprint("P-", i)
		send(t, s.address, sent{
			key:   `{"schema":{"type":"string","optional":false},"payload":"` + id + `"}`,
			value: `{"parcel":{"no":"` + id + `","state":"CREATED"},"at":"` + time.Now().Add(-time.Hour).Format(time.RFC3339) + `"}`,
		})
		export += exported(id, "PICKED_UP", time.Minute)
	}

	got := s.reconcile(t, export+exported("P-new", "CREATED", time.Minute), "--apply", "--profile="+profile)
	require.Equal(t, 0, got.code, got.stdout+got.stderr)
	got = invoke(t, "close", "P-1", "P-2", "--status=FAILED", "--reason=lost", s.broker, "--profile="+profile)
	require.Equal(t, 0, got.code, got.stdout+got.stderr)

	s.awaitCounts(t, map[string]int{"PICKED_UP": 8, "CREATED": 1, "FAILED": 2})
	verified := invoke(t, "verify", s.broker, "--from=events", "--profile="+profile)
	require.Equal(t, 0, verified.code, verified.stdout+verified.stderr)
}

func TestCloseByCommand(t *testing.T) {
	s := serveFor(t, "2")
	send(t, s.address, event("a", "CREATED", time.Hour), event("b,c", "PICKED_UP", time.Hour), event("d", "ASSIGNED", time.Hour),
		event("done", "DELIVERED", time.Hour))
	closing := []string{"close", s.broker, "--status=cancelled", "--reason=duplicate order", "--by=night desk"}

	got := invoke(t, append(closing, "a", "--dry-run")...)
	require.Equal(t, outcome{0, "a: would be closed as CANCELLED; it is CREATED\n", ""}, got)
	got = feed(t, "\ufeffdelivery_id\r\n\"b,c\"\r\n\r\n a \r\n", closing...)
	require.Equal(t, outcome{0, "b,c: closed as CANCELLED\na: closed as CANCELLED\n", ""}, got)
	s.awaitCounts(t, map[string]int{"ASSIGNED": 1, "DELIVERED": 1, "CANCELLED": 2})

	require.Equal(t, 0, feed(t, "", closing...).code)
	got = invoke(t, append(closing, "b,c", "done", "nobody")...)
	require.Equal(t, 1, got.code)
	require.Equal(t, "b,c: already CANCELLED\ndone: not changed; it is already closed as DELIVERED\n"+
		"nobody: not found; it was never seen, or ended before the reach of the endings\n", got.stdout)
	got = invoke(t, "close", "d", s.broker, "--status=ABANDONED", "--reason=x")
	require.Equal(t, 2, got.code)
	require.Contains(t, got.stderr, "DELIVERED, CANCELLED, RETURNED, FAILED")

	send(t, s.address, event("a", "DELIVERING", 0))
	s.awaitCounts(t, map[string]int{"ASSIGNED": 1, "DELIVERING": 1, "DELIVERED": 1, "CANCELLED": 1})
}

func TestCloseByAPINeedsItsOwnPermission(t *testing.T) {
	tokens := filepath.Join(t.TempDir(), "tokens")
	write(t, tokens, "writer day desk write\ncloser night desk write,close\n")
	s := serveFor(t, "2", "--api-token-file="+tokens)
	send(t, s.address, event("a/1", "CREATED", time.Hour), event("done", "DELIVERED", time.Hour))
	request := func(method, path, token, body string) (int, map[string]any) {
		r, err := http.NewRequestWithContext(t.Context(), method, "http://"+s.http+"/v1/"+path, strings.NewReader(body))
		require.NoError(t, err)
		r.Header.Set("Authorization", "Bearer "+token)
		r.Close = true
		response, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		defer func() { require.NoError(t, response.Body.Close()) }()
		var object map[string]any
		require.NoError(t, json.NewDecoder(response.Body).Decode(&object))
		return response.StatusCode, object
	}
	eventually(t, "the events are counted", func() (string, bool) {
		_, counts := request("GET", "counts", "writer", "")
		text := fmt.Sprint(counts)
		return text, strings.Contains(text, "CREATED:1") && strings.Contains(text, "DELIVERED:1") && strings.Contains(text, "stale:false")
	})
	const body = `{"status":"CANCELLED","reason":"<b>duplicate</b>"}`

	code, _ := request("PUT", "deliveries/a%2F1/closed", "writer", body)
	require.Equal(t, http.StatusForbidden, code)
	code, _ = request("PUT", "deliveries/done/closed", "closer", body)
	require.Equal(t, http.StatusConflict, code)
	for range 2 {
		code, closed := request("PUT", "deliveries/a%2F1/closed", "closer", body)
		require.Equal(t, http.StatusOK, code, closed)
		require.Subset(t, closed["correction"], map[string]any{"kind": "close", "by": "night desk", "reason": "<b>duplicate</b>"})
	}
	_, counts := request("GET", "counts", "writer", "")
	require.Equal(t, 0.0, counts["live"])
}

package main

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// In Windows-1252, the bytes of "Áv" are also a character of CP949, so no program can tell the encoding.
func TestEachCommandReadsAWindowsFileOnlyWithItsEncoding(t *testing.T) {
	testtier.Slow(t)
	const flag = "--encoding=windows-1252"
	s := clitest.ServeFor(t, "1", "--dimensions=region")
	at := time.Now().Add(-time.Hour).UTC().Format(time.RFC3339)
	windows := func(text string) string { return strings.NewReplacer("Á", "\xc1", "\n", "\r\n").Replace(text) }
	file := func(text string) string {
		path := filepath.Join(t.TempDir(), "file")
		clitest.WriteFile(t, path, windows(text))
		return path
	}
	table := file("delivery_id,status,occurred_at,region\nD-1,CREATED," + at + ",Ávila\n")
	lines := file(`{"delivery_id":"Á-2","status":"CREATED","occurred_at":"` + at + `","region":"Ávila"}` + "\n")
	statuses := file("id,state,at\nD-1,Ávila," + at + "\nD-1,done," + at + "\nD-2,open," + at + "\nD-2,done," + at + "\n")
	letter := file(`{"reason":"malformed","source":{"topic":"delivery-events"},"key":"Á-3","value":"{}"}` + "\n")
	for _, c := range []struct {
		args    []string
		stdin   string
		refusal int    // the exit code without the flag
		want    string // in the output with the flag
	}{
		{[]string{"import", table, s.Broker}, "", 2, "1 published and counted"},
		{[]string{"import", lines, s.Broker}, "", 2, "1 published and counted"},
		{[]string{"reconcile", table, "--as-of=now", "--in-flight=0s", s.Broker}, "", 2, "1 equal"},
		{[]string{"close", "--status=CANCELLED", "--reason=test", "--dry-run", s.Broker}, "Á-2\n", 2, "Á-2"},
		{[]string{"remove", "--reason=test", "--dry-run", s.Broker}, "Á-2\n", 2, "Á-2"},
		{[]string{"dead-letters", "replay", "--from=" + letter, "--dry-run", s.Broker}, "", 2, "Á-3"},
		{[]string{"rules", "set", "working-days", "Mon-Fri", "--zone=UTC", "--by=kim", "--holidays-file=" + file("2099-10-15 Ávila\n"), s.Broker}, "", 2, "2099-10-15"},
		{[]string{"profile", "check", "built-in", "--sample=" + lines}, "", 1, "1 event, 0 ignored, 0 rejected"},
		{[]string{"profile", "propose", statuses}, "", 0, "Ávila"},
	} {
		without := clitest.InvokeWithInput(t, windows(c.stdin), c.args...)
		require.Equal(t, c.refusal, without.Code, "%v\n%s%s", c.args, without.Stdout, without.Stderr)
		require.Contains(t, without.Stdout+without.Stderr, flag, c.args)

		with := clitest.InvokeWithInput(t, windows(c.stdin), append(c.args, flag)...)
		require.Contains(t, with.Stdout+with.Stderr, c.want, c.args)

		unknown := clitest.InvokeWithInput(t, "", append(c.args, "--encoding=excel")...)
		require.Equal(t, 2, unknown.Code, c.args)
		require.Contains(t, unknown.Stderr, "--encoding: want an encoding", c.args)
	}
	require.Equal(t, "Ávila", s.DeliveryField(t, "D-1", "dimensions.region"))

	for args, want := range map[string]string{"--rate=0": flag, flag: "live: CREATED 1"} {
		out, stop := clitest.Background(t, "demo", "--events="+table, args, "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0")
		clitest.Eventually(t, "the demo prints "+want, func() (string, bool) {
			return out.String(), strings.Contains(out.String(), "demo is ready") && strings.Contains(out.String(), want)
		})
		stop()
	}
}

package demo_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/cmd/internal/demo"
	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
)

func onAnyPorts(flags ...string) []string {
	return append([]string{"demo", "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0"}, flags...)
}

// The last day has events in all partitions, so that all abandon their old deliveries.
func TestTheReportAccountsForEveryDeliveryOfAFile(t *testing.T) {
	testtier.Slow(t)
	t.Chdir(t.TempDir())
	var rows string
	for day := 1; day <= 30; day++ {
		rows += fmt.Sprintf("M-%d,created,2026-11-%02[1]dT09:00:00Z\nM-%[1]d,%s,2026-11-%02[1]dT11:00:00Z\nN-%[1]d,created,2026-11-30T12:00:00Z\n",
			day, []string{"picked_up", "delivered", "delivered"}[day%3])
	}
	rows += "M-1,created,2026-11-25T09:00:00Z\nM-1,cancelled,2026-11-25T10:00:00Z\n" // a reused ID
	const want = "  live: CREATED 30, PICKED_UP 3\n  closed: none\n" +
		"  closed over a day before the last event: DELIVERED 20, CANCELLED 1, ABANDONED 7\n"

	clitest.WriteFile(t, "native.csv", "delivery_id,status,occurred_at\n"+rows)
	out, _ := clitest.Background(t, onAnyPorts("--events=native.csv")...)
	awaitOutput(t, out, "events read")
	require.Contains(t, out.String(), want)

	clitest.WriteFile(t, "own.csv", "id,status,timestamp\n"+rows)
	out, _ = clitest.Background(t, onAnyPorts("--events=own.csv")...)
	awaitOutput(t, out, want)
	require.Contains(t, out.String(), "occurred_at: timestamp\n")
	require.Contains(t, out.String(), "dimensions: []\n")

	clitest.WriteFile(t, "own.csv.yaml", clitest.Invoke(t, printedCommand(t, out.String(), "profile propose")...).Stdout)
	out, _ = clitest.Background(t, printedCommand(t, out.String(), "demo")...)
	awaitOutput(t, out, want)
}

func TestTypedEventsAreAnsweredLineByLine(t *testing.T) {
	testtier.Slow(t)
	flags := parseDemo(t, onAnyPorts("--events=-"))
	flags.ReadSamples()
	stdin, keyboard := io.Pipe()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var out clitest.Buffer
	ended := make(chan error, 1)
	go func() {
		ended <- demo.Run(ctx, demo.Options{
			Serve: flags.Serve, Listen: flags.Listen, Events: samples.NewReader(stdin), Typed: true, Out: &out, Logger: slog.New(slog.DiscardHandler),
		})
	}()

	in := func(d time.Duration) string { return time.Now().Add(d).Format(time.RFC3339) }
	for i, step := range [][2]string{
		{"hello", "rejected as unreadable"},
		{`{"delivery_id":"D-1","status":"PICKED_UP","occurred_at":"` + in(-time.Minute) + `"}`, "D-1 PICKED_UP: applied"},
		{`{"delivery_id":"D-1","status":"DELIVERED"}`, "rejected as missing_field: occurred_at is missing"},
		{"delivery_id,status,occurred_at", "a header row"},
		{"D-1,created," + in(-time.Hour), "D-1 CREATED: stale"},
		{"D-2,created,soon", "rejected as invalid_time: occurred_at"},
		{"D-2,flying," + in(-time.Hour), `D-2 UNKNOWN: applied; the profile has no status "flying"`},
		{"D-3,delivered," + in(30*time.Minute), "D-3 DELIVERED: applied; it is dated beyond --max-future"},
	} {
		_, err := fmt.Fprintln(keyboard, step[0])
		require.NoError(t, err)
		awaitOutput(t, &out, fmt.Sprintf("line %d: %s", i+1, step[1]))
	}
	require.NoError(t, keyboard.Close())
	awaitOutput(t, &out, "live: UNKNOWN 1, PICKED_UP 1\n")
	interrupt()
	require.NoError(t, <-ended)
}

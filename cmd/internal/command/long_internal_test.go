package command

import (
	"bytes"
	"context"
	"log/slog"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/backoff"
	"deliverystat/internal/memory"
	"deliverystat/internal/terminal"
	"deliverystat/kafka"
	"deliverystat/operations/exit"
)

func fetch(ctx context.Context) {
	kafka.TraceFetch(ctx, kafka.FetchTrace{Topic: "endings", Partition: 3, Records: 1000, From: 10, Next: 20, To: 50})
}

// eachSecond returns work that takes a step each second, in a derived context as parallel reads do.
func eachSecond(seconds int, step func(ctx context.Context, second int)) func(context.Context) error {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		for second := range seconds {
			step(ctx, second)
			if err := backoff.Pause(ctx, time.Second); err != nil {
				return err
			}
		}
		return nil
	}
}

func TestTheDefaultTimeoutEndsOnlyACommandWithoutProgress(t *testing.T) {
	const stalled = "no progress for 1m0s: check deliverystat status, or set a longer --timeout"
	var progress *terminal.Progress
	for name, c := range map[string]struct {
		step    func(ctx context.Context, second int)
		flagSet bool
		seconds float64
		message string
	}{
		"reading":     {func(ctx context.Context, _ int) { fetch(ctx) }, false, 300, ""},
		"falling lag": {func(_ context.Context, second int) { progress.Show("%d behind", 300-second) }, false, 300, ""},
		"stalled lag": {func(_ context.Context, n int) { progress.Show("%d behind", max(5, 95-n)) }, false, 150, stalled},
		"retrying":    {func(ctx context.Context, _ int) { fetch(kafka.WithRepeatedFetches(ctx)) }, false, 60, stalled},
		"flag set":    {func(ctx context.Context, _ int) { fetch(ctx) }, true, 60, "--timeout=1m0s has elapsed"},
	} {
		synctest.Test(t, func(t *testing.T) {
			progress = &terminal.Progress{}
			s := &supervisor{timeout: time.Minute, total: c.flagSet, progress: progress}
			began := time.Now()

			err := s.run(t.Context(), eachSecond(300, c.step))

			require.InDelta(t, c.seconds, time.Since(began).Seconds(), 0, name)
			if c.message == "" {
				require.NoError(t, err, name)
				return
			}
			require.ErrorContains(t, err, c.message, name)
			require.Equal(t, exit.Unreachable, exit.Code(err), name)
		})
	}
}

func TestAnInterruptIsNoTimeout(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	err := (&supervisor{timeout: time.Minute}).run(ctx, eachSecond(60, func(context.Context, int) { interrupt() }))
	require.Equal(t, context.Canceled, err)
}

func TestAReadEndsAtTheMemoryLimit(t *testing.T) {
	runtime.GC() // measures the live heap
	s := &supervisor{timeout: time.Minute, memory: &memory.Budget{Limit: 10, Source: "test"}, memoryRemedy: "export less"}

	err := s.run(t.Context(), eachSecond(60, func(ctx context.Context, _ int) { fetch(ctx) }))

	require.EqualError(t, err, "the memory limit of 0 MiB (test) is too low: export less")
	require.Equal(t, exit.Usage, exit.Code(err))
}

func TestAReadShowsALineAndLogsEveryTenSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var line, log bytes.Buffer
		progress := &terminal.Progress{Terminal: &line, Logger: slog.New(slog.NewTextHandler(&log, nil))}
		s := &supervisor{timeout: time.Minute, progress: progress}

		require.NoError(t, s.run(t.Context(), eachSecond(25, func(ctx context.Context, _ int) { fetch(ctx) })))

		require.True(t, strings.HasSuffix(line.String(), "reading endings/3: 25%, 25,000 records in all\r\x1b[K"))
		require.Equal(t, 2, strings.Count(log.String(), `msg="command in progress"`))
		require.Contains(t, log.String(), `progress="reading endings/3: 25%, 11,000 records in all"`)
	})
}

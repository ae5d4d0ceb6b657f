package service

import (
	"bytes"
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// Container runtimes kill a process 10 s after they asked it to stop.
func TestShutdownWaitsForASlowDiskWithinTenSeconds(t *testing.T) {
	for name, tc := range map[string]struct {
		processors, stores time.Duration
		closed             bool
	}{
		"a slow disk":                     {stores: 5 * time.Second, closed: true},
		"a slow disk and slow processors": {processors: 4 * time.Second, stores: 2 * time.Second, closed: true},
		"a disk that hangs":               {processors: 4 * time.Second, stores: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				stopsIn := func(d time.Duration) *component {
					return start(t.Context(), name, func() {}, func(ctx context.Context) error {
						<-ctx.Done()
						<-time.After(d)
						return nil
					})
				}
				var log bytes.Buffer
				s := &Service{log: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))}
				p := components{admin: stopsIn(0), stores: stopsIn(tc.stores), working: []*component{stopsIn(tc.processors)}}
				began := time.Now()

				require.NoError(t, s.stop(&p))

				require.Less(t, time.Since(began), 10*time.Second)
				if tc.closed {
					require.Equal(t, tc.processors+tc.stores, time.Since(began))
					require.Empty(t, log.String())
				} else {
					require.Contains(t, log.String(), "failed to close the state stores")
				}
				<-p.stores.done
			})
		})
	}
}

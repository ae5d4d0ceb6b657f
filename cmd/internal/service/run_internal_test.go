package service

import (
	"bytes"
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/api"
	"deliverystat/model"
	"deliverystat/views"
)

func stopsIn(t *testing.T, d time.Duration) *component {
	t.Helper()
	return start(t.Context(), "a component", func() {}, func(ctx context.Context) error {
		<-ctx.Done()
		<-time.After(d)
		return nil
	})
}

// The times are those of the chart's README.
func TestShutdownWaitsForTheLastCommitOnABusyBroker(t *testing.T) {
	for name, tc := range map[string]struct {
		processors, consumers, stores, total time.Duration
		err                                  error
	}{
		"a slow commit":       {processors: 7400 * time.Millisecond, total: 7400 * time.Millisecond},
		"a commit that hangs": {processors: time.Hour, total: 7500 * time.Millisecond, err: errStopTimeout},
		"consumers that hang": {consumers: time.Hour, total: 1200 * time.Millisecond},
		"everything hangs":    {processors: time.Hour, consumers: time.Hour, stores: time.Hour, total: 8 * time.Second, err: errStopTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &Service{log: slog.New(slog.DiscardHandler)}
				processor, consumer, stores := stopsIn(t, tc.processors), stopsIn(t, tc.consumers), stopsIn(t, tc.stores)
				began := time.Now()

				err := s.stop(&components{admin: stopsIn(t, 0), stores: stores, working: []*component{processor}, views: []*component{consumer}})

				took := time.Since(began)
				for _, c := range []*component{processor, consumer, stores} {
					<-c.done
				}
				require.ErrorIs(t, err, tc.err)
				require.Equal(t, tc.total, took)
			})
		})
	}
}

func TestShutdownTakesNineSecondsIfAllComponentsHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		routes, err := api.New(api.Options{
			Counts: &views.Counts{}, CountsOnly: true, Freshness: &views.Freshness{}, Lifecycle: model.BuiltinLifecycle(),
			StaleAfter: time.Minute, MaxStaleness: time.Minute, ClosedWindow: time.Hour,
		})
		require.NoError(t, err)
		s := &Service{api: routes, log: slog.New(slog.DiscardHandler)}
		hangs := func() *component {
			c := stopsIn(t, time.Hour)
			t.Cleanup(func() { <-c.done })
			return c
		}
		began := time.Now()

		err = s.stop(&components{
			api: hangs(), admin: hangs(), stores: hangs(), working: []*component{hangs()}, views: []*component{hangs()},
		})

		require.ErrorIs(t, err, errStopTimeout)
		require.Equal(t, 9*time.Second, time.Since(began))
	})
}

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
				var log bytes.Buffer
				s := &Service{log: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))}
				p := components{admin: stopsIn(t, 0), stores: stopsIn(t, tc.stores), working: []*component{stopsIn(t, tc.processors)}}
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

package hanging

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAShutdownWaitsForTheMarkersThatAreBeingWritten(t *testing.T) {
	var (
		guard        Guard
		shutdown     sync.WaitGroup
		disconnected atomic.Bool
	)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	err := guard.Run(ctx, time.Minute, func(step context.Context) error {
		cancel()
		shutdown.Go(func() { guard.Disconnect(func() { disconnected.Store(true) }) })
		for range 10_000 { // synctest cannot wait for a goroutine that is blocked by a mutex
			runtime.Gosched()
		}
		require.False(t, disconnected.Load())
		return step.Err()
	})

	require.NoError(t, err)
	shutdown.Wait()
	require.True(t, disconnected.Load())
	require.ErrorIs(t, guard.Run(ctx, time.Minute, func(context.Context) error { return nil }), context.Canceled, "no further step begins")
}

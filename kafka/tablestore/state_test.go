package tablestore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStateTransitions(t *testing.T) {
	events := []copyEvent{reachedEnd, sinkLoaded, sinkLoadFailed, resetBegan, readersDrained}
	for name, tt := range map[string]struct {
		from               copyState
		caughtUp, readable bool
		want               []copyState // after each of events
	}{
		"restoring":   {restoring, false, false, []copyState{loadingSink, restoring, restoring, restoring, restoring}},
		"loadingSink": {loadingSink, true, false, []copyState{loadingSink, serving, restoring, restoring, loadingSink}},
		"serving":     {serving, true, true, []copyState{serving, serving, serving, draining, serving}},
		"draining":    {draining, false, true, []copyState{loadingSink, draining, draining, draining, restoring}},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, tt.caughtUp, tt.from.caughtUp())
			require.Equal(t, tt.readable, tt.from.readable())
			for i, event := range events {
				var c Copy
				c.current.Store(int32(tt.from))

				changed := c.transition(event)

				require.Equal(t, tt.want[i], c.state(), "event %d", event)
				require.Equal(t, tt.want[i] != tt.from, changed, "event %d", event)
			}
		})
	}
}

func TestAStateStorePassesThroughEveryState(t *testing.T) {
	c, sink := newTestCopy(t)
	sink.hold = make(chan struct{})
	require.NoError(t, c.open(nil, "id", always))
	c.epoch(t, nil, "1", 1)
	restored := c.state()
	require.NoError(t, c.Complete(nil))
	completed := c.state()
	close(sink.hold)
	c.publisher.Wait()
	require.Equal(t, []copyState{restoring, loadingSink, serving}, []copyState{restored, completed, c.state()})

	reopened := make(chan error, 1)
	require.NoError(t, c.View(func(get func(string) ([]byte, error)) error {
		go func() { reopened <- c.open(nil, "another topic", always) }()
		require.Eventually(t, func() bool { return c.state() == draining }, patience, time.Millisecond)
		value, err := get("k")
		require.Equal(t, "1", string(value), "a reset waits for a reader")
		return err
	}))

	require.NoError(t, <-reopened)
	require.Equal(t, restoring, c.state())
	require.Empty(t, c.read(t, "k"))
}

func TestAStateStoreWithoutASinkServesOnceComplete(t *testing.T) {
	c, _ := newTestCopy(t)
	c.sink = nil
	require.NoError(t, c.open(nil, "id", always))
	c.epoch(t, nil, "1", 1)

	require.NoError(t, c.Complete(nil))

	require.Equal(t, serving, c.state())
	require.Equal(t, "1", c.read(t, "k"))
}

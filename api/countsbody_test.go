package api_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A stream that has waited for its groups asks for the bodies of a snapshot that is no longer the newest.
func TestAnOlderSnapshotDoesNotEvictTheCachedBodies(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.api(t)
	older, newest := w.counts.Snapshot(), snapshot()
	newest.Position.Next[2]++
	w.counts.set(newest)
	cached := a.BodiesOf(newest)

	require.NotSame(t, cached, a.BodiesOf(older))

	require.Same(t, cached, a.BodiesOf(newest))
}

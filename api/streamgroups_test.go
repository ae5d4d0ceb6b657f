package api_test

import (
	"context"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

const groupStream = streamPath + "?by=region"

// blockedRegions returns a snapshot with many regions and partition 2 at next. Encoding them waits for open.
func blockedRegions(next int64, open chan struct{}) *codecs.Counts {
	counts := withRegions(2001)
	counts.Position.Next[2], counts.Index.(*regions).open = next, open
	return counts
}

func TestStreamsThatJoinAtDifferentPositionsShareTheEncodingOfGroups(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, open := newWorld(t), make(chan struct{})
		a, index := withDeadlines(w.api(t)), blockedRegions(0, open).Index.(*regions)
		ctx, leave := context.WithCancel(t.Context())
		var clients []func() []*response
		for i := range int64(20) {
			counts := moved(100 + i)
			counts.Groups, counts.Index = nil, index
			w.counts.set(counts)
			clients = append(clients, begin(ctx, t, a, groupStream, 1))
		}
		close(open)
		synctest.Wait()
		leave()
		require.EqualValues(t, 2, index.iterations.Load(), "for the first client, and for all who joined meanwhile")
		requireAt(t, "0:1042,1:998,2:100", clients[0]()...)
		for _, responses := range clients[1:] {
			requireAt(t, "0:1042,1:998,2:119", responses()...)
		}
	})
}

// waitingStream returns a stream of groups that has received position 17. It waits for a turn from 250 ms
// until release is called.
func waitingStream(t *testing.T, w *world) (s *subscription, release func()) {
	t.Helper()
	a, open := w.api(t), make(chan struct{})
	s = serve(t, a).subscribe(groupStream)
	s.expect("counts", 0)
	w.counts.set(blockedRegions(18, open))
	for i := range runtime.GOMAXPROCS(0) {
		begin(t.Context(), t, a, fmt.Sprint("/v1/counts?by=region&search=x", i), 1)
	}
	return s, func() { close(open) }
}

func TestAStreamOfGroupsReportsTheStateAfterItsWait(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w := newWorld(t)
		s, release := waitingStream(t, w)
		<-time.After(time.Second)
		w.counts.set(moved(19)) // in a frame that the client has not seen
		<-time.After(2100 * time.Millisecond)
		w.counts.set(moved(20))
		w.freshness.set(3*time.Second, true)
		release()
		e := s.expect("counts", 3100*time.Millisecond)
		require.Equal(t, "0:1042,1:998,2:20@t1", e.id)
		require.Contains(t, e.data, `"staleness_seconds":3,`)
		require.Contains(t, s.expect("as_of", 8250*time.Millisecond).data, `2:20"`)
	})
}

func TestAStreamSendsNoGroupsThatBecameTooStaleDuringItsWait(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w := newWorld(t)
		s, release := waitingStream(t, w)
		<-time.After(time.Second)
		w.freshness.set(time.Hour, true)
		release()
		s.expectProblem("too-stale", time.Second)
	})
}

func TestAStreamOfGroupsWaitsTenSecondsForItsTurnAndRecovers(t *testing.T) {
	bubble(t, func(t *testing.T) {
		s, release := waitingStream(t, newWorld(t))
		s.expectProblem("overloaded", 10250*time.Millisecond)
		release()
		require.Equal(t, "0:1042,1:998,2:18@t1", s.expect("counts", 10250*time.Millisecond).id)
	})
}

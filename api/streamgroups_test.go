package api_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/api"
	"deliverystat/model"
)

const groupStream = streamPath + "?by=region"

// blockedRegions returns a snapshot with many regions and partition 2 at next. Encoding them waits for open.
func blockedRegions(next int64, open chan struct{}) *model.Counts {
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

func TestSlowStreamsShareOneEncodingOfEachFrame(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w, index := newWorld(t), withRegions(3).Index.(*regions)
		server := serve(t, w.api(t))
		var streams []*subscription
		for range 10 {
			streams = append(streams, server.subscribe(groupStream)) // its first event blocks until it is read
		}
		synctest.Wait()
		w.counts.set(moved(18))
		<-time.After(250 * time.Millisecond)
		for i, s := range streams {
			<-time.After(10 * time.Millisecond)
			counts := moved(int64(19 + i))
			counts.Groups, counts.Index = nil, index
			w.counts.set(counts)
			s.expect("counts", time.Since(s.opened))
			s.expect("counts", time.Since(s.opened))
		}
		require.EqualValues(t, 1, index.iterations.Load())
	})
}

func TestStreamsOfGroupsHaveTheirOwnWindowAndTheCurrentWarnings(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w, lostAt := newWorld(t), time.Now().Add(100*time.Millisecond)
		w.counts.set(withWindow(snapshot(), 29))
		w.options.Warnings = func(*model.Counts) []model.Warning {
			if time.Now().Before(lostAt) {
				return nil
			}
			return []model.Warning{{Type: "events_lost", Detail: "3 events"}}
		}
		server := serve(t, w.api(t))
		whole, today := server.subscribe(groupStream), server.subscribe(groupStream+"&"+seoulMidnight)
		require.Contains(t, whole.expect("counts", 0).data, `"closed_since":"2026-11-29T01:15:00Z"`)
		require.Contains(t, today.expect("counts", 0).data, `"closed_since":"2026-11-29T15:00:00Z"`)
		require.Contains(t, whole.expect("counts", 250*time.Millisecond).data, `"type":"events_lost"`)
	})
}

// waitingStream returns a stream of groups that has received position 17. It waits for a turn from 250 ms
// until release is called.
func waitingStream(t *testing.T, w *world, server *served) (s *subscription, release func()) {
	t.Helper()
	s = server.subscribe(groupStream, "Authorization", "Bearer first")
	s.expect("counts", 0)
	open := make(chan struct{})
	w.counts.set(blockedRegions(18, open))
	for i := range runtime.GOMAXPROCS(0) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprint("http://deliverystat/v1/counts?by=region&search=x", i), nil)
		require.NoError(t, err)
		r.Header.Set("Authorization", "Bearer first")
		go func() {
			if response, err := server.client.Do(r); err == nil {
				_ = response.Body.Close()
			}
		}()
	}
	return s, func() { close(open) }
}

func TestAStreamOfGroupsReportsTheStateAfterItsWait(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w := newWorld(t)
		s, release := waitingStream(t, w, serve(t, w.api(t)))
		<-time.After(time.Second)
		w.counts.set(moved(19)) // in a frame that the client has not seen
		<-time.After(2100 * time.Millisecond)
		w.counts.set(moved(20))
		w.freshness.set(3*time.Second, true)
		release()
		e := s.expect("counts", 3100*time.Millisecond)
		require.Equal(t, "0:1042,1:998,2:20@t1", e.id)
		require.Contains(t, e.data, `"staleness_seconds":3,`)
		require.Contains(t, s.expect("as_of", 5750*time.Millisecond).data, `2:20"`)
	})
}

func TestAStreamDoesNotReportAProblemThatEndedDuringItsWait(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w := newWorld(t)
		s, release := waitingStream(t, w, serve(t, w.api(t)))
		<-time.After(600 * time.Millisecond)
		w.freshness.set(time.Hour, true)
		<-time.After(500 * time.Millisecond)
		w.freshness.set(0, true)
		release()
		s.expect("counts", 1100*time.Millisecond)
		s.expect("as_of", 3750*time.Millisecond)
	})
}

func TestAStreamSendsNoGroupsThatBecameTooStaleDuringItsWait(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w := newWorld(t)
		s, release := waitingStream(t, w, serve(t, w.api(t)))
		<-time.After(time.Second)
		w.freshness.set(time.Hour, true)
		release()
		s.expectProblem("too-stale", time.Second)
	})
}

func TestAStreamOfGroupsWaitsTenSecondsForItsTurnAndRecovers(t *testing.T) {
	for _, http2 := range []bool{false, true} {
		bubble(t, func(t *testing.T) {
			var protocols http.Protocols
			protocols.SetUnencryptedHTTP2(http2)
			protocols.SetHTTP1(!http2)
			w := newWorld(t)
			server := serveProtocols(t, w.api(t), &protocols)
			s, release := waitingStream(t, w, server)
			s.expectProblem("overloaded", 10250*time.Millisecond)
			require.Zero(t, time.Since(server.subscribe(groupStream).opened), "response headers do not wait")
			release()
			require.Equal(t, "0:1042,1:998,2:18@t1", s.expect("counts", 10250*time.Millisecond).id)
		})
	}
}

func TestAWaitingStreamEndsWhenTheAPIDrains(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w := newWorld(t)
		a := w.api(t)
		s, release := waitingStream(t, w, serve(t, a))
		defer release()
		<-time.After(time.Second)
		a.Drain()
		_, more := s.read()
		require.False(t, more)
		require.NoError(t, s.lines.Err())
		require.Equal(t, time.Second, time.Since(s.opened))
	})
}

func TestAStreamSendsNoGroupsIfItsTokenWasRevokedDuringItsWait(t *testing.T) {
	path := tokenFile(t, "first\n")
	bubble(t, func(t *testing.T) {
		w := newWorld(t)
		var err error
		w.options.Tokens, err = api.NewTokens(path, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		server := serve(t, w.api(t))
		s, release := waitingStream(t, w, server)
		<-time.After(time.Second)
		require.NoError(t, os.WriteFile(path, []byte("second\n"), 0o600))
		<-time.After(8 * time.Second)
		release()
		_, more := s.read()
		require.False(t, more)
	})
}

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lovoo/goka"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/codecs"
)

const topic = "p-delivery-notifications"

// rig is a broker in memory, and a receiver whose responses a test chooses.
type rig struct {
	t        *testing.T
	brokers  []string
	writer   *kgo.Client
	to       receiver
	requests chan request
}

type request struct{ method, contentType, key, body string }

func newRig(t *testing.T, respond http.HandlerFunc) *rig {
	t.Helper()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, topic))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	r := &rig{t: t, brokers: cluster.ListenAddrs(), requests: make(chan request, 100)}
	r.writer, err = kgo.NewClient(kgo.SeedBrokers(r.brokers...), kgo.TransactionalID("writer"), kgo.DefaultProduceTopic(topic))
	require.NoError(t, err)
	t.Cleanup(r.writer.Close)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body) // A partial one fails the comparison.
		r.requests <- request{req.Method, req.Header.Get("Content-Type"), req.Header.Get("Idempotency-Key"), string(body)}
		respond(w, req)
	}))
	t.Cleanup(server.Close)
	r.to = receiver{url: server.URL, timeout: time.Minute, maxAge: time.Hour}
	return r
}

func accept(http.ResponseWriter, *http.Request) {}

// record returns a notification as docs/reference/notifications.md describes it.
func record(t *testing.T, delivery, state string, backdated bool) string {
	t.Helper()
	text, err := json.Marshal(map[string]any{
		"id": delivery + "/stuck/1", "delivery_id": delivery, "kind": "stuck", "state": state, "backdated": backdated,
		"reason": map[string]string{"raised": "time_in_status", "cleared": "closed"}[state],
		"due_at": "2026-12-17T07:52:26Z", "judged_at": "2026-12-17T07:52:27Z", "safe": !backdated, "warnings": []any{},
		"delivery": map[string]any{"delivery_id": delivery, "status": "PICKED_UP"},
	})
	require.NoError(t, err)
	return string(text)
}

func decoded(t *testing.T, text string) any {
	t.Helper()
	n, err := codecs.NotificationCodec{}.Decode([]byte(text))
	require.NoError(t, err)
	return n
}

func (r *rig) write(end kgo.TransactionEndTry, records ...string) {
	r.t.Helper()
	r.writeAt(time.Now(), end, records...)
}

func (r *rig) writeAt(timestamp time.Time, end kgo.TransactionEndTry, records ...string) {
	r.t.Helper()
	require.NoError(r.t, r.writer.BeginTransaction())
	for _, value := range records {
		require.NoError(r.t, r.writer.ProduceSync(r.t.Context(), &kgo.Record{Key: []byte("key"), Value: []byte(value), Timestamp: timestamp}).FirstErr())
	}
	require.NoError(r.t, r.writer.EndTransaction(r.t.Context(), end))
}

// start runs the processor until stop is called. Its lines end when it has returned.
func (r *rig) start(to receiver) (lines *bufio.Scanner, stop func()) {
	ctx, stop := context.WithTimeout(r.t.Context(), time.Minute)
	printed, out := io.Pipe()
	go func() { out.CloseWithError(run(ctx, r.brokers, goka.DefaultConfig(), "p-", to, out)) }()
	return bufio.NewScanner(printed), stop
}

// consume runs the processor until it has printed these lines, and requires that it prints no others.
func (r *rig) consume(to receiver, want ...string) {
	r.t.Helper()
	lines, stop := r.start(to)
	defer stop()
	var got []string
	for lines.Scan() {
		if got = append(got, lines.Text()); len(got) == len(want) {
			stop()
		}
	}
	require.NoError(r.t, lines.Err())
	require.Equal(r.t, want, got)
}

// posted returns the delivery and the state of each request so far.
func (r *rig) posted() []string {
	r.t.Helper()
	var all []string
	for len(r.requests) > 0 {
		n := decoded(r.t, (<-r.requests).body).(*codecs.Notification)
		all = append(all, n.DeliveryID+" "+n.State)
	}
	return all
}

func TestNewCommittedNotificationsArePosted(t *testing.T) {
	t.Parallel()
	r := newRig(t, accept)
	const id = "배달 \"1\"\x7f" // not valid in a header
	posted := []string{record(t, id, "raised", false), record(t, id, "cleared", false), record(t, "D-4", "raised", false)}
	r.write(kgo.TryAbort, record(t, "D-2", "raised", false))
	r.write(kgo.TryCommit, record(t, "D-3", "raised", true))
	r.write(kgo.TryCommit, posted...)
	lines := []string{
		"D-3 stuck raised: time_in_status (backdated)", id + " stuck raised: time_in_status", id + " stuck cleared: closed", "D-4 stuck raised: time_in_status",
	}

	r.consume(receiver{}, lines...) // a trial run, which must not use them up
	require.Empty(t, r.requests)
	r.consume(r.to, lines...)

	require.Len(t, r.requests, len(posted))
	keys := map[string]bool{}
	for _, want := range posted {
		got := <-r.requests
		require.Equal(t, "POST application/json", got.method+" "+got.contentType)
		require.Equal(t, decoded(t, want), decoded(t, got.body))
		require.Regexp(t, `^[!-~]+$`, got.key)
		keys[got.key] = true
	}
	require.Len(t, keys, len(posted))
}

func TestARecordThatIsNotSafeIsMarkedAndPosted(t *testing.T) {
	t.Parallel()
	r := newRig(t, accept)
	r.write(kgo.TryCommit,
		strings.Replace(record(t, "D-1", "raised", false), `"safe":true`, `"safe":false`, 1),
		strings.Replace(record(t, "D-2", "raised", false), `"safe":true,`, "", 1)) // as release 0.5.0 writes it

	r.consume(r.to, "D-1 stuck raised: time_in_status (not safe)", "D-2 stuck raised: time_in_status (not safe)")

	require.Equal(t, []string{"D-1 raised", "D-2 raised"}, r.posted())
}

func TestAnOldRaisedIsSkippedButNotItsCleared(t *testing.T) {
	t.Parallel()
	r := newRig(t, accept)
	r.writeAt(time.Now().Add(-70*time.Minute), kgo.TryCommit, record(t, "D-1", "raised", false), record(t, "D-1", "cleared", false))
	r.writeAt(time.Now().Add(-50*time.Minute), kgo.TryCommit, record(t, "D-2", "raised", false))

	r.consume(r.to, "D-1 stuck raised: time_in_status (skipped: too old)", "D-1 stuck cleared: closed", "D-2 stuck raised: time_in_status")

	require.Equal(t, []string{"D-1 cleared", "D-2 raised"}, r.posted())
}

func TestAMaxAgeOfZeroIsNoLimit(t *testing.T) {
	t.Parallel()
	r := newRig(t, accept)
	r.to.maxAge = 0

	require.NoError(t, r.to.deliver(&codecs.Notification{State: "raised"}, time.Now().AddDate(0, 0, -6)))
	require.Len(t, r.requests, 1)
}

func TestARaisedExpiresDuringItsRetries(t *testing.T) {
	t.Parallel()
	var attempts atomic.Int32
	r := newRig(t, func(w http.ResponseWriter, _ *http.Request) {
		if attempts.Add(1) <= 2 { // their pauses add up to more than maxAge
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	r.to.maxAge = 200 * time.Millisecond

	require.ErrorIs(t, r.to.deliver(&codecs.Notification{State: "raised"}, time.Now()), errTooOld)
}

func TestOnlyARefusalOfTheRecordIsFinal(t *testing.T) {
	t.Parallel()
	for status, final := range map[int]bool{400: true, 413: true, 422: true, 401: false, 403: false, 404: false, 408: false, 409: false, 429: false} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			t.Parallel()
			var failed atomic.Bool
			r := newRig(t, func(w http.ResponseWriter, _ *http.Request) {
				if !failed.Swap(true) {
					w.WriteHeader(status)
				}
			})
			r.write(kgo.TryCommit, record(t, "D-1", "raised", false), record(t, "D-2", "raised", false))
			note, want := "", []string{"D-1 raised", "D-1 raised", "D-2 raised"}
			if final {
				note, want = fmt.Sprintf(" (skipped: refused with status %d)", status), want[1:]
			}

			r.consume(r.to, "D-1 stuck raised: time_in_status"+note, "D-2 stuck raised: time_in_status")

			require.Equal(t, want, r.posted())
		})
	}
}

func TestAFailedRequestIsRepeatedUnchanged(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]http.HandlerFunc{
		"server error": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
		"redirect":     func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/login", http.StatusFound) },
		"disconnect":   func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"timeout":      func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var failed atomic.Bool
			r := newRig(t, func(w http.ResponseWriter, req *http.Request) {
				if !failed.Swap(true) {
					fail(w, req)
				}
			})
			r.to.timeout = time.Second
			r.write(kgo.TryCommit, record(t, "D-1", "raised", false))

			r.consume(r.to, "D-1 stuck raised: time_in_status")

			require.GreaterOrEqual(t, len(r.requests), 2)
			first, second := <-r.requests, <-r.requests
			require.Equal(t, first, second)
		})
	}
}

func TestAShutdownWaitsForAFailingReceiver(t *testing.T) {
	t.Parallel()
	var attempts atomic.Int32
	r := newRig(t, func(w http.ResponseWriter, _ *http.Request) {
		if attempts.Add(1) <= 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	r.write(kgo.TryCommit, record(t, "D-1", "raised", false))
	lines, stop := r.start(r.to)

	<-r.requests
	stop()

	require.True(t, lines.Scan(), "no line: %v", lines.Err())
	require.EqualValues(t, 4, attempts.Load())
	require.False(t, lines.Scan(), "another line: %s", lines.Text())
	// The next run continues after it.
	r.write(kgo.TryCommit, record(t, "D-1", "cleared", false))
	r.consume(r.to, "D-1 stuck cleared: closed")
}

func TestAnEndedDoubtIsNotShownAsSolved(t *testing.T) {
	n := &codecs.Notification{DeliveryID: "D-1", Kind: "stuck", State: "cleared", Reason: "doubt_ended"}

	require.Equal(t, "D-1 stuck cleared: doubt_ended (still holds)", describe(n))
}

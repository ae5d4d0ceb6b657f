package harness

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"deliverystat/e2e/replica"
)

// Watcher asks a replica for its counts every 10 ms and keeps the responses. A healthy replica lags only
// from a probe to its next commit, so a longer interval would miss most of those moments.
type Watcher struct {
	Replica    *replica.Replica
	responses  []replica.Counts
	Rejections int      // 503
	Unexpected []string // responses that are neither counts nor a 503
	cancel     context.CancelFunc
	stopped    sync.WaitGroup
}

// Watch requests the counts of r until Stop is called or the test ends.
func Watch(t *testing.T, r *replica.Replica) *Watcher {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	w := &Watcher{Replica: r, cancel: cancel}
	t.Cleanup(func() { w.Stop() })
	w.stopped.Go(func() {
		tick := time.NewTicker(10 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				w.ask(ctx)
			}
		}
	})
	return w
}

func (w *Watcher) ask(ctx context.Context) {
	a, err := w.Replica.Get(ctx, "/v1/counts")
	if err != nil {
		return // not there: killed a moment ago
	}
	var counts replica.Counts
	switch {
	case a.Status == http.StatusServiceUnavailable:
		w.Rejections++
	case a.Status != http.StatusOK || json.Unmarshal(a.Body, &counts) != nil:
		w.Unexpected = append(w.Unexpected, fmt.Sprintf("%d %s", a.Status, a.Body))
	default:
		w.responses = append(w.responses, counts)
	}
}

// Stop ends the watching and returns the responses in order.
func (w *Watcher) Stop() []replica.Counts {
	w.cancel()
	w.stopped.Wait()
	return w.responses
}

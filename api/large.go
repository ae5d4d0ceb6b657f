package api

import (
	"context"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

// Responses with many groups need megabytes and tenths of a second each. These limits leave memory and CPU
// time for plain counts and for processing.
const (
	// manyGroups is the number of groups whose encoding takes about a millisecond.
	manyGroups = 2000
	// maxTurnWait is well below the server's WriteTimeout, after which a client would get no response at all.
	maxTurnWait = 10 * time.Second
	// maxSendingBytes is the size of the distinct large bodies being sent at which no other is admitted.
	maxSendingBytes = 128 << 20
	// maxUnbudgetedBytes is the size up to which a body is always admitted. Plain counts are far smaller.
	maxUnbudgetedBytes = 1 << 20

	detailNoTurn  = "too many different requests for many groups are waiting on this replica"
	detailSending = "too many large responses are being sent by this replica: retry, or request a page of /v1/counts with limit"
)

// turns is a semaphore with a permit for every second core.
type turns struct{ permits *semaphore.Weighted }

func newTurns() turns { return turns{semaphore.NewWeighted(int64(max(1, runtime.GOMAXPROCS(0)/2)))} }

func (t turns) acquire(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, maxTurnWait, problemOverloaded.with(detailNoTurn))
	defer cancel()
	if t.permits.Acquire(ctx, 1) != nil {
		return context.Cause(ctx)
	}
	return nil
}

func (t turns) release() { t.permits.Release(1) }

// sendBudget bounds the memory that slow clients retain. A content counts once, however many clients
// receive it. The zero value is ready to use.
type sendBudget struct {
	mu      sync.Mutex
	clients map[*content]int
	bytes   int
}

// acquire reports whether c may be sent. If so, release must follow.
func (b *sendBudget) acquire(c *content) bool {
	if len(c.bytes) <= maxUnbudgetedBytes {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.clients[c] == 0 {
		if b.bytes >= maxSendingBytes {
			return false
		}
		b.bytes += len(c.bytes)
	}
	if b.clients == nil {
		b.clients = map[*content]int{}
	}
	b.clients[c]++
	return true
}

func (b *sendBudget) release(c *content) {
	if len(c.bytes) <= maxUnbudgetedBytes {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.clients[c]--; b.clients[c] == 0 {
		delete(b.clients, c)
		b.bytes -= len(c.bytes)
	}
}

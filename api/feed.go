package api

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"deliverystat/desk"
	"deliverystat/model"
)

const (
	// feedInterval is how often the feed checks for new counts, so that a stream has four
	// events a second on average. One that was delayed can be followed by the next at once.
	feedInterval = 250 * time.Millisecond
	// heartbeat is the maximum interval between events. An event without new counts reports their age,
	// and detects disconnected clients. The board adds it to the staleness, so the sum must stay below the board's tolerance.
	heartbeat = 2500 * time.Millisecond
)

// feed notifies the clients of the stream of new frames. Its goroutine runs only while there are
// clients.
//
// Each client reads the current frame when its connection is ready, and all share its encoding.
// Per-client queues would cost memory and deliver outdated counts.
type feed struct {
	newFrame func() *frame // of the current snapshot

	mu      sync.Mutex
	current *frame
	next    chan struct{} // closed when current is replaced
	clients int
	stop    context.CancelFunc
	stopped chan struct{}
}

// join registers a client. It returns a new frame, and a channel that is closed when a later frame
// differs. Every join must be followed by a leave.
func (f *feed) join() (*frame, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	// f.current may be seconds old, so the client gets a new frame. Creating it under the lock keeps
	// frames ordered, so that no client's position decreases.
	now := f.newFrame()
	f.clients++
	if f.clients == 1 {
		ctx, stop := context.WithCancel(context.Background())
		f.current, f.next = now, make(chan struct{})
		f.stop, f.stopped = stop, make(chan struct{})
		go f.run(ctx, f.stopped)
	}
	return now, f.next
}

// leave unregisters a client. The last one stops the goroutine, and waits for it.
func (f *feed) leave() {
	f.mu.Lock()
	f.clients--
	last, stop, stopped := f.clients == 0, f.stop, f.stopped
	f.mu.Unlock()
	if last {
		stop()
		<-stopped
	}
}

// now returns the current frame and a channel as join does.
func (f *feed) now() (*frame, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.current, f.next
}

func (f *feed) run(ctx context.Context, stopped chan<- struct{}) {
	defer close(stopped)
	ticks := time.Tick(feedInterval)
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticks:
			f.wake(ctx)
		}
	}
}

// wake publishes a new frame if it differs from the current one, or a heartbeat is due.
func (f *feed) wake(ctx context.Context) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if ctx.Err() != nil { // another run has begun since
		return
	}
	now := f.newFrame()
	if now.bodies.same(f.current.bodies) && now.stale == f.current.stale && now.desk == f.current.desk && now.tooStale == f.current.tooStale && now.at.Sub(f.current.at) < heartbeat {
		return
	}
	f.current = now
	close(f.next)
	f.next = make(chan struct{})
}

// frame is the state that the stream sends at one time. Each body is encoded once for all clients.
type frame struct {
	at       time.Time
	snapshot *model.Counts
	bodies   *bodies
	asOf     []byte // the as_of object
	stale    bool
	tooStale bool          // the staleness of the input is unknown, or beyond Options.MaxStaleness
	desk     *desk.InForce // nil if there is no desk

	countsStart, countsEnd []byte // of a counts event, around its body
}

// newFrame returns the frame of the current snapshot, which must exist.
func (a *API) newFrame() *frame { return a.frameOf(a.options.Counts.Snapshot()) }

func (a *API) frameOf(snapshot *model.Counts) *frame {
	f, input := a.freshnessWith(snapshot.Position, snapshot), a.inputFreshnessOf(snapshot.Position)
	fr := &frame{
		at: time.Now(), snapshot: snapshot, bodies: a.bodiesOf(snapshot),
		stale: f.stale, tooStale: !input.known || input.staleness > a.options.MaxStaleness,
	}
	fr.asOf = a.asOfTail(slices.Clip(fr.bodies.asOf), f)
	fr.countsStart = []byte("event: counts\nid: " + eventID(snapshot.Position) + "\ndata: ")
	fr.countsEnd = slices.Concat([]byte(`,"as_of":`), fr.asOf, []byte("}\n\n"))
	if a.options.Desk != nil {
		fr.desk = a.options.Desk.InForce()
	}
	return fr
}

// age returns the event that updates only as_of.
func (fr *frame) age() []byte {
	return fmt.Appendf(nil, "event: as_of\ndata: {\"as_of\":%s}\n\n", fr.asOf)
}

// unavailable returns the event that says why there are no counts.
func (fr *frame) unavailable(t problemType, detail string) []byte {
	data := mustMarshal(&problemError{problemType: t, Detail: detail, AsOf: fr.asOf})
	return fmt.Appendf(nil, "event: unavailable\ndata: %s\n\n", data)
}

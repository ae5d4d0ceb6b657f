package api

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"deliverystat/codecs"
	"deliverystat/desk"
)

const (
	// feedEvery is how often the feed checks for new counts, so that a stream has
	// at most four events a second.
	feedEvery = 250 * time.Millisecond
	// heartbeat is after how long without other counts an event is sent all the
	// same: it carries the age of the counts, and reveals clients that have gone.
	heartbeat = 5 * time.Second
)

// feed wakes the clients of the stream when there is something new to send. It works
// while there are any.
//
// Clients take the current frame when they are ready for it. Nothing is queued for
// a slow client, and all clients of a frame share its encoding.
type feed struct {
	newFrame func() *frame // of the present snapshot

	mu      sync.Mutex
	current *frame
	next    chan struct{} // closed when current is another one
	clients int
	stop    context.CancelFunc
	stopped chan struct{}
}

// join returns the current frame, and a channel that is closed when a later frame
// has something new. Every join is followed by a leave.
func (f *feed) join() (*frame, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	// The frame that other clients have may be seconds old. Making the frame under the lock
	// keeps frames in order, so that no client ever goes back.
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

// leave ends what join began.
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

// run wakes the clients until ctx ends.
func (f *feed) run(ctx context.Context, stopped chan<- struct{}) {
	defer close(stopped)
	ticker := time.NewTicker(feedEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			f.wake(ctx)
		}
	}
}

// wake makes a new frame, and wakes the clients if it says something new.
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

// frame is what the stream can send at one time. Each event is encoded once,
// however many clients there are.
type frame struct {
	at       time.Time
	snapshot *codecs.Counts
	bodies   *bodies
	asOf     []byte // the as_of object
	stale    bool
	tooStale bool          // the input is beyond Options.MaxStaleness, or nothing is proved
	desk     *desk.InForce // nil if there is no desk

	mu     sync.Mutex
	events map[bodyKey][]byte
}

// newFrame makes the frame of the current snapshot. There must have been one.
func (a *API) newFrame() *frame {
	snapshot := a.options.Counts.Snapshot()
	f, input := a.freshnessOfCounts(snapshot), a.inputFreshnessOf(snapshot.Position)
	fr := &frame{
		at: time.Now(), snapshot: snapshot, bodies: a.bodiesOf(snapshot),
		stale: f.stale, tooStale: !input.known || input.staleness > a.options.MaxStaleness,
		events: map[bodyKey][]byte{},
	}
	fr.asOf = a.asOfTail(slices.Clip(fr.bodies.asOf), f)
	if a.options.Desk != nil {
		fr.desk = a.options.Desk.InForce()
	}
	return fr
}

// deskEvent returns the event that says that the desk has set something, or that something
// has ended.
func (fr *frame) deskEvent() []byte {
	return fmt.Appendf(nil, "event: desk\ndata: {\"limits_version\":%d,\"taken_version\":%d}\n\n",
		fr.desk.State.Limits.Version, fr.desk.State.TakenVersion)
}

// counts returns the event with the counts that key names.
func (fr *frame) counts(a *API, key bodyKey) []byte {
	key = fr.bodies.known(key)
	fr.mu.Lock()
	defer fr.mu.Unlock()
	if made := fr.events[key]; made != nil {
		return made
	}
	head := fr.bodies.get(a, key).head
	event := make([]byte, 0, len(head)+len(fr.asOf)+len(fr.bodies.position)+128)
	event = append(event, "event: counts\nid: "...)
	event = append(event, eventID(fr.snapshot.Position)...)
	event = append(event, "\ndata: "...)
	event = append(event, head...)
	event = append(event, `,"as_of":`...)
	event = append(event, fr.asOf...)
	event = append(event, "}\n\n"...)
	if len(fr.events) < maxBodies {
		fr.events[key] = event
	}
	return event
}

// age returns the event that says how old the counts are by now.
func (fr *frame) age() []byte {
	event := append([]byte(`event: as_of`+"\n"+`data: {"as_of":`), fr.asOf...)
	return append(event, "}\n\n"...)
}

// unavailable returns the event that says why there are no counts.
func (fr *frame) unavailable(t problemType, detail string) []byte {
	data := mustMarshal(&problem{Type: t.Type, Title: t.Title, Status: t.Status, Detail: detail, AsOf: fr.asOf})
	event := append([]byte("event: unavailable\ndata: "), data...)
	return append(event, "\n\n"...)
}

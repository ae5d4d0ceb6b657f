package api

import (
	"context"
	"sync"
	"time"
)

// shareFor is how long a result stays available to further requests.
const shareFor = time.Second

// flights lets requests share the computation of a value, one at a time for each key. The zero value is
// ready to use. singleflight is not used, because it can return a value that predates the request, and
// keeps no result.
type flights[K comparable, V any] struct {
	mu    sync.Mutex
	byKey map[K]*flight[V]
}

// flight is one computation. Its other fields are valid once done is closed.
type flight[V any] struct {
	done      chan struct{}
	value     V
	err       error
	abandoned bool // it panicked, or failed because its own request ended
}

// get returns the value of a key. One whose computation began before this call is returned only if current
// accepts it; otherwise all who have arrived meanwhile share the next computation. So compute must read its inputs
// itself. It runs in the goroutine of a caller, with ctx; if that ends it, another caller takes over. An error goes to
// those who were waiting for it.
func (s *flights[K, V]) get(ctx context.Context, key K, current func(V) bool, compute func() (V, error)) (value V, err error) {
	var rejected *flight[V]
	for {
		f, leader := s.join(key, rejected)
		if leader {
			return s.run(ctx, key, f, compute)
		}
		select {
		case <-f.done: // the usual case, without the cost of ctx.Done
		default:
			select {
			case <-f.done:
			case <-ctx.Done():
				return value, ctx.Err()
			}
		}
		if !f.abandoned && (f.err != nil || rejected != nil || current(f.value)) {
			return f.value, f.err
		}
		rejected = f
	}
}

// join returns the flight of a key. If there is none but rejected, it adds one that the caller must run.
func (s *flights[K, V]) join(key K, rejected *flight[V]) (f *flight[V], leader bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f = s.byKey[key]; f != nil && f != rejected {
		return f, false
	}
	if s.byKey == nil {
		s.byKey = map[K]*flight[V]{}
	}
	f = &flight[V]{done: make(chan struct{}), abandoned: true}
	s.byKey[key] = f
	return f, true
}

func (s *flights[K, V]) run(ctx context.Context, key K, f *flight[V], compute func() (V, error)) (V, error) {
	done := f.done // identifies f to the timer, which must not keep a replaced value in memory
	defer func() {
		if f.abandoned || f.err != nil {
			s.evict(key, done)
		} else {
			time.AfterFunc(shareFor, func() { s.evict(key, done) })
		}
		close(done)
	}()
	f.value, f.err = compute()
	f.abandoned = f.err != nil && ctx.Err() != nil
	return f.value, f.err
}

func (s *flights[K, V]) evict(key K, done chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f := s.byKey[key]; f != nil && f.done == done {
		delete(s.byKey, key)
	}
}

// memoize is get for a value that depends only on its key.
func (s *flights[K, V]) memoize(key K, compute func() V) V {
	value, _ := s.get(context.Background(), key, func(V) bool { return true }, func() (V, error) { return compute(), nil })
	return value
}

package views_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/views"
)

const interval = 200 * time.Millisecond

// fakeLog is an input topic in memory.
type fakeLog struct {
	mu           sync.Mutex
	topicID      string
	stable, high []int64
	visible      map[int32]int64 // 1 + offset of the last committed record
	down         bool
	duration     time.Duration // of a probe
	queries      int           // calls to VisibleEnd
	queryFails   bool
	closed       bool
}

func (l *fakeLog) Probe(context.Context) (*views.Probe, error) {
	at := time.Now()
	l.mu.Lock()
	duration, p := l.duration, &views.Probe{
		TopicID: l.topicID, At: at, Stable: append([]int64(nil), l.stable...), High: append([]int64(nil), l.high...),
	}
	if l.high == nil {
		p.High = p.Stable
	}
	down := l.down
	l.mu.Unlock()
	time.Sleep(duration) //nolint:forbidigo // in a bubble: simulates the request
	if down {
		return nil, errors.New("no broker")
	}
	return p, nil
}

func (l *fakeLog) VisibleEnd(_ context.Context, partition int32, from, _ int64) (int64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.queries++
	if l.queryFails {
		return 0, errors.New("no broker")
	}
	return max(from, l.visible[partition]), nil
}

func (l *fakeLog) Close() error {
	l.closed = true
	return nil
}

func (l *fakeLog) set(change func(*fakeLog)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(l)
}

func (l *fakeLog) lookups() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.queries
}

// movingPosition is a position in topic A that the test moves.
type movingPosition struct {
	mu sync.Mutex
	p  model.Position
}

func (s *movingPosition) at(next ...int64) model.Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.p = model.Position{TopicID: topicA, Next: next}
	return s.p
}

func (s *movingPosition) positions() []model.Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	return []model.Position{s.p}
}

// watch starts a Freshness of log. It probes at once, and then every interval.
func watch(t *testing.T, log *fakeLog, s *movingPosition) *views.Freshness {
	t.Helper()
	f := views.NewFreshness(views.FreshnessConfig{Log: log, Positions: s.positions, Interval: interval, Logger: quiet()})
	start(t, f.Run)
	synctest.Wait()
	return f
}

// pass advances the bubble's clock by d, and waits until its goroutines are idle.
func pass(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // in a bubble: moves its clock
	synctest.Wait()
}

type seen struct {
	lag       int64
	staleness time.Duration
	known     bool
}

func of(f *views.Freshness, p model.Position) seen {
	lag, staleness, known := f.Of(p)
	return seen{lag, staleness, known}
}

func TestStalenessIsTheAgeOfTheNewestEndReached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		p := s.at(10, 20)
		log := &fakeLog{topicID: topicA, stable: []int64{10, 20}}
		f := watch(t, log, s)
		require.Equal(t, seen{0, 0, true}, of(f, p))
		pass(50 * time.Millisecond)
		require.Equal(t, seen{0, 50 * time.Millisecond, true}, of(f, p))
		pass(interval)
		require.Equal(t, seen{0, 50 * time.Millisecond, true}, of(f, p), "the same end, seen again, proves more")

		log.set(func(l *fakeLog) { l.stable = []int64{10, 23}; l.visible = map[int32]int64{1: 23} })
		pass(10 * interval)
		require.Equal(t, seen{3, 10*interval + 50*time.Millisecond, true}, of(f, p), "one partition behind is behind")
		require.Equal(t, seen{0, 50 * time.Millisecond, true}, of(f, s.at(10, 23)))
		require.Equal(t, seen{0, 50 * time.Millisecond, true}, of(f, s.at(11, 40)), "beyond the end seen last")
		require.Equal(t, seen{33, 0, false}, of(f, s.at(0, 0)), "older than all that was seen")
	})
}

func TestStalenessBeginsWhenTheRequestIsSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		p := s.at(10)
		log := &fakeLog{topicID: topicA, stable: []int64{10}, duration: 30 * time.Millisecond}
		f := watch(t, log, s)
		require.Equal(t, seen{-1, 0, false}, of(f, p), "nothing is known before the first response")
		require.Nil(t, f.Ends(p))
		pass(30 * time.Millisecond)
		require.Equal(t, seen{0, 30 * time.Millisecond, true}, of(f, p))
	})
}

// suspendedLog is on a machine that is suspended for an hour after each probe: the wall clock advances,
// the monotonic one does not.
type suspendedLog struct{ *fakeLog }

func (l suspendedLog) Probe(ctx context.Context) (*views.Probe, error) {
	p, err := l.fakeLog.Probe(ctx)
	wall := (*uint64)(unsafe.Pointer(&p.At)) //nolint:gosec // no function sets one clock alone
	*wall -= 3600 << 30                      // below are the nanoseconds
	return p, err
}

func TestStalenessGrowsWhileTheMachineIsSuspended(t *testing.T) { // not in a bubble, which has one clock
	s := &movingPosition{}
	p := s.at(10)
	log := suspendedLog{&fakeLog{topicID: topicA, stable: []int64{10}}}
	f := views.NewFreshness(views.FreshnessConfig{Log: log, Positions: s.positions, Logger: quiet()})
	start(t, f.Run)
	require.Eventually(t, func() bool { return of(f, p).known }, timeout, time.Millisecond)
	require.GreaterOrEqual(t, of(f, p).staleness, time.Hour)
}

func TestStalenessGrowsWhileTheBrokersAreAbsent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		p := s.at(10)
		log := &fakeLog{topicID: topicA, stable: []int64{10}}
		f := watch(t, log, s)
		log.set(func(l *fakeLog) { l.down = true })
		pass(time.Hour)
		require.Equal(t, seen{0, time.Hour, true}, of(f, p))
		log.set(func(l *fakeLog) { l.down = false })
		pass(interval)
		require.Equal(t, seen{0, 0, true}, of(f, p))
	})
}

// Most probes are dropped from the history. That may overestimate staleness by a 32nd, but never
// underestimates it.
func TestStalenessOfAStalledPositionStaysABound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		p := s.at(100)
		log := &fakeLog{topicID: topicA, stable: []int64{0}, visible: map[int32]int64{0: 1 << 40}}
		f := watch(t, log, s)
		var reached time.Time
		for i := range 5000 {
			if log.stable[0] <= 100 {
				reached = time.Now()
			}
			if i > 200 && i%100 == 0 {
				got := of(f, p)
				require.True(t, got.known)
				require.GreaterOrEqual(t, got.staleness, time.Since(reached))
				require.LessOrEqual(t, got.staleness, time.Since(reached)*33/32+interval)
			}
			log.set(func(l *fakeLog) { l.stable = []int64{int64(i)} })
			pass(interval)
		}
		// A position that keeps up is as fresh as ever.
		require.Equal(t, seen{0, 0, true}, of(f, model.Position{TopicID: topicA, Next: []int64{4999}}))
		require.LessOrEqual(t, log.lookups(), 1, "once it is known that records follow, the query is not repeated")
	})
}

func TestMarkersAtTheEndNeedOneQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		p := s.at(10)
		log := &fakeLog{topicID: topicA, stable: []int64{11}, visible: map[int32]int64{0: 10}}
		f := watch(t, log, s)
		require.Equal(t, seen{1, 0, false}, of(f, p), "it may still be on its way")
		require.Zero(t, log.lookups())
		pass(interval)
		require.Equal(t, seen{0, 0, true}, of(f, p))
		pass(10 * interval)
		require.Equal(t, 1, log.lookups(), "the gap is known")

		// One more marker needs one more query.
		log.set(func(l *fakeLog) { l.stable = []int64{12} })
		pass(2 * interval)
		require.Equal(t, seen{0, 0, true}, of(f, p))
		require.Equal(t, 2, log.lookups())

		// A record after the markers counts as lag.
		log.set(func(l *fakeLog) { l.stable = []int64{14}; l.visible = map[int32]int64{0: 13} })
		pass(10 * interval)
		require.Equal(t, seen{3, 10 * interval, true}, of(f, p), "the known gap stays, and staleness grows")
		require.Equal(t, 3, log.lookups())
		require.Equal(t, seen{0, 0, true}, of(f, s.at(13)), "the marker after it is known already")
		pass(2 * interval)
		require.Equal(t, 3, log.lookups())
	})
}

func TestAMovingPositionNeedsNoQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		s.at(0)
		log := &fakeLog{topicID: topicA, stable: []int64{5}, visible: map[int32]int64{0: 1 << 40}}
		f := watch(t, log, s)
		for i := range int64(50) {
			s.at(1 + i)
			log.set(func(l *fakeLog) { l.stable = []int64{6 + i} })
			pass(interval)
		}
		require.Zero(t, log.lookups())
		require.Equal(t, seen{5, 5 * interval, true}, of(f, s.positions()[0]))
	})
}

func TestAFailedQueryIsRepeatedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		p := s.at(10)
		log := &fakeLog{topicID: topicA, stable: []int64{11}, queryFails: true}
		f := watch(t, log, s)
		pass(5 * time.Second)
		require.Equal(t, 1, log.lookups())
		require.False(t, of(f, p).known)
		log.set(func(l *fakeLog) { l.queryFails = false })
		pass(6 * time.Second)
		require.Equal(t, 2, log.lookups())
		require.True(t, of(f, p).known)
	})
}

func TestARecreatedTopicDoesNotMatchOldPositions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		p := s.at(10, 10)
		log := &fakeLog{topicID: topicA, stable: []int64{10, 10}}
		f := watch(t, log, s)
		log.set(func(l *fakeLog) { l.topicID = topicB; l.stable = []int64{1, 2} })
		pass(10 * interval)
		require.Equal(t, seen{3, 10 * interval, true}, of(f, p), "all of the new topic is missing, and the old proof gets older")
		require.Equal(t, seen{0, 0, true}, of(f, model.Position{TopicID: topicB, Next: []int64{1, 2}}))
		require.Equal(t, seen{3, 0, false}, of(f, model.Position{TopicID: "cccc", Next: []int64{9, 9}}))
	})
}

func TestATruncatedLogInvalidatesLaterProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		log := &fakeLog{topicID: topicA, stable: []int64{5}, visible: map[int32]int64{0: 10}}
		s.at(5)
		f := watch(t, log, s)
		log.set(func(l *fakeLog) { l.stable = []int64{10} })
		pass(interval)
		log.set(func(l *fakeLog) { l.stable = []int64{7} })
		pass(interval)
		require.Equal(t, seen{0, 0, true}, of(f, model.Position{TopicID: topicA, Next: []int64{7}}))
		require.Equal(t, seen{2, 2 * interval, true}, of(f, model.Position{TopicID: topicA, Next: []int64{5}}))

		// Known gaps are discarded too: other records may be there now.
		p := s.at(7)
		log.set(func(l *fakeLog) { l.stable = []int64{9}; l.visible = map[int32]int64{0: 7} })
		pass(2 * interval)
		require.Equal(t, seen{0, 0, true}, of(f, p))
		log.set(func(l *fakeLog) { l.stable = []int64{8}; l.visible = map[int32]int64{0: 8} })
		pass(interval)
		require.Equal(t, int64(1), of(f, p).lag)
	})
}

func TestFreshnessCoversOnlyTheNamedPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		s.at(10, 20)
		log := &fakeLog{topicID: topicA, stable: []int64{10, 90}, high: []int64{14, 90}, visible: map[int32]int64{1: 90}}
		f := watch(t, log, s)
		require.Equal(t, seen{0, 0, true}, of(f, model.Position{TopicID: topicA, Next: []int64{10, -1}}))
		require.Equal(t, seen{70, 0, false}, of(f, model.Position{TopicID: topicA, Next: []int64{-1, 20}}))
		require.Equal(t, seen{0, 0, false}, of(f, model.Position{TopicID: topicA, Next: []int64{-1, -1}}))
		require.Equal(t, seen{90, 0, false}, of(f, model.Position{TopicID: topicA, Next: []int64{10}}), "the topic has more partitions, which are not consumed")
		require.Equal(t, []views.PartitionEnd{{Lag: 0, Open: 4}, {Lag: -1, Open: 0}},
			f.Ends(model.Position{TopicID: topicA, Next: []int64{10, -1}}))
	})
}

func TestFreshnessClosesItsLog(t *testing.T) {
	log := &fakeLog{topicID: topicA, stable: []int64{1}}
	f := views.NewFreshness(views.FreshnessConfig{Log: log, Positions: (&movingPosition{}).positions, Logger: quiet()})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.NoError(t, f.Run(ctx))
	require.True(t, log.closed)
}

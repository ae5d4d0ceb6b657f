package exactlyonce

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
)

// pacedSession runs the commit loop of one partition on the clock of a bubble. Its commits take no time.
type pacedSession struct {
	State
	sarama.ConsumerGroupClaim
	session *session

	mu       sync.Mutex
	waiting  []time.Time     // when the records of the running epoch arrived
	waits    []time.Duration // from the arrival of each record to its commit
	commits  []time.Time
	deferred int // number of epochs that have 500 writes, with or without an event
}

func startPaced(t *testing.T, smallCommitInterval time.Duration) *pacedSession {
	t.Helper()
	return startPacedAs(t, Config{SmallCommitInterval: smallCommitInterval})
}

func startPacedAs(t *testing.T, cfg Config) *pacedSession {
	t.Helper()
	p, op := &pacedSession{}, newOwnedPartition(0, 25_000, nil)
	op.state = p
	cfg.CommitInterval, cfg.MaxEpochEvents, cfg.pacer = 50*time.Millisecond, 25_000, &pacer{}
	cfg.WaitedUpstream = func(r *kafka.Record) bool { return string(r.Key) == "waited" }
	p.session = &session{a: &Attempt{cfg: &cfg}, byID: []*ownedPartition{op}, stop: make(chan struct{}), pending: make(chan struct{}, 1)}
	go p.session.commitLoop(p.commit)
	t.Cleanup(func() { close(p.session.stop) })
	return p
}

func (*pacedSession) HighWaterMarkOffset() int64               { return 1 }
func (*pacedSession) Messages() <-chan *sarama.ConsumerMessage { return nil }

func (p *pacedSession) Cut() Epoch {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, arrived := range p.waiting {
		p.waits = append(p.waits, time.Since(arrived))
	}
	p.waiting = nil
	if p.deferred == 0 {
		return nil
	}
	p.deferred--
	return epochOfRows(500)
}

type epochOfRows int

func (n epochOfRows) Write(w *Writer) error {
	w.Rows = make([]tablestore.Change, n)
	return nil
}

func (p *pacedSession) commit(t transaction) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(t.epochs) > 0 {
		p.commits = append(p.commits, time.Now())
	}
	return t.write()
}

// arrive consumes records at a steady rate.
func (p *pacedSession) arrive(key string, every, lasts time.Duration) {
	arrive := func(State, *kafka.Record) error {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.waiting = append(p.waiting, time.Now())
		return nil
	}
	for range lasts / every {
		p.session.consume(p.session.byID[0], arrive, &sarama.ConsumerMessage{Key: []byte(key)}, p, admitAll)
		<-time.After(every)
	}
}

// send is arrive. It returns the commits of that time, and the longest wait of a record for one of them.
func (p *pacedSession) send(key string, every, lasts time.Duration) (commits []time.Time, longestWait time.Duration) {
	p.arrive(key, every, lasts)
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	commits, longestWait = p.commits, slices.Max(p.waits)
	p.commits, p.waits = nil, nil
	return commits, longestWait
}

func TestTheNumberOfCommitsFollowsTheWork(t *testing.T) {
	const ms, µs = time.Millisecond, time.Microsecond
	for name, c := range map[string]struct {
		smallCommitInterval time.Duration
		key                 string
		every               time.Duration
		commitsPerSecond    float64
		longestWait         time.Duration
	}{
		"lone events":              {time.Second, "", 2 * time.Second, 0.5, ms},
		"10 events a second":       {time.Second, "", 100 * ms, 1, time.Second},
		"100 events a second":      {time.Second, "", 10 * ms, 4, 320 * ms},
		"5,000 events a second":    {time.Second, "", 200 * µs, 40, 25 * ms},
		"they have waited already": {time.Second, "waited", 100 * ms, 10, ms},
		"no interval is set":       {0, "", 100 * ms, 10, ms},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startPaced(t, c.smallCommitInterval)
				p.send(c.key, c.every, 4*time.Second)

				commits, longestWait := p.send(c.key, c.every, 4*time.Second)

				require.InDelta(t, 4*c.commitsPerSecond, len(commits), 1)
				require.LessOrEqual(t, longestWait, c.longestWait)
			})
		})
	}
}

func TestTenEventsAfterAPauseDoNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPaced(t, time.Second)
		p.send("", 100*time.Millisecond, 5*time.Second)
		<-time.After(11 * time.Second)
		p.send("", 50*time.Millisecond, 50*time.Millisecond) // the result includes the last wait before the pause
		<-time.After(time.Second)

		commits, longestWait := p.send("", 50*time.Millisecond, 500*time.Millisecond)

		require.Len(t, commits, 10)
		require.Less(t, longestWait, time.Millisecond)
	})
}

func TestAnEventBetweenLargeBatchesDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPaced(t, time.Second)
		for round := range 30 {
			p.send("", 50*time.Microsecond, 25*time.Millisecond)
			<-time.After(30 * time.Millisecond)

			_, longestWait := p.send("", 50*time.Millisecond, 50*time.Millisecond)

			require.Empty(t, p.waiting, "round %d", round)
			require.LessOrEqual(t, longestWait, 25*time.Millisecond, "round %d", round)
		}
	})
}

// The next stage then needs one commit for the records of all replicas.
func TestReplicasMakeTheirSmallCommitsAtTheSameMoments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		<-time.After(1370 * time.Millisecond)
		p := startPaced(t, time.Second)
		p.send("", 100*time.Millisecond, 3*time.Second)

		commits, _ := p.send("", 100*time.Millisecond, 3*time.Second)

		require.Len(t, commits, 3)
		for _, at := range commits {
			require.Zero(t, at.Nanosecond(), "a commit at %v", at)
		}
	})
}

func TestThirtySourcesWithLoneEventsCommitTogetherOnceASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const sources, apart = 30, 100 * time.Millisecond
		commits, longestWaits := make([][]time.Time, sources), make([]time.Duration, sources)
		var sending sync.WaitGroup
		<-time.After(apart / 2)
		var cfg Config
		cfg.ShareSmallCommits(time.Second)
		for i := range sources {
			p := startPacedAs(t, cfg)
			sending.Go(func() {
				p.arrive("", sources*apart, 3*sources*apart)
				p.mu.Lock()
				defer p.mu.Unlock()
				commits[i], longestWaits[i] = p.commits[1:], slices.Max(p.waits) // the first ones use up the allowance
			})
			<-time.After(apart)
		}
		sending.Wait()

		require.Len(t, slices.Concat(commits...), 2*sources)
		for _, at := range slices.Concat(commits...) {
			require.Zero(t, at.Nanosecond(), "a commit at %v", at)
		}
		require.LessOrEqual(t, slices.Max(longestWaits), time.Second)
	})
}

func TestALowRateOfEventsDoesNotSlowDownDeferredWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPaced(t, time.Second)
		p.send("", 100*time.Millisecond, 3*time.Second)
		p.mu.Lock()
		p.deferred = 40
		p.mu.Unlock()

		p.send("", 100*time.Millisecond, 4*time.Second)

		p.mu.Lock()
		defer p.mu.Unlock()
		require.Zero(t, p.deferred)
	})
}

func TestAClockThatIsSetBackDelaysNoCommitBeyondTheInterval(t *testing.T) {
	now, a := time.Unix(1_000_000, 0), allowance{interval: time.Second}
	for range smallCommitBurst {
		a.use(now)
	}
	require.Equal(t, 700*time.Millisecond, a.wait(now.Add(300*time.Millisecond)))
	require.Zero(t, a.wait(now.Add(-time.Hour)))
}

func TestAllPartitionsDecideWhetherAnEpochMayWait(t *testing.T) {
	for name, c := range map[string]struct {
		events [2]int
		waited [2]bool
		want   bool
	}{
		"few events":                     {events: [2]int{2, 1}, want: true},
		"the last partition has none":    {events: [2]int{2, 0}, want: true},
		"no events":                      {},
		"many events only in the sum":    {events: [2]int{busyEvents - 1, 1}},
		"the first partition has waited": {events: [2]int{2, 1}, waited: [2]bool{true, false}},
		"the last partition has waited":  {events: [2]int{2, 1}, waited: [2]bool{false, true}},
	} {
		s := &session{}
		var committed transaction
		for p, events := range c.events {
			op := newOwnedPartition(int32(p), 25_000, nil)
			op.events = events
			op.waitedUpstream = c.waited[p]
			s.byID = append(s.byID, op)
			committed.epochs = append(committed.epochs, partitionEpoch{events: events, waitedUpstream: c.waited[p]})
		}

		require.Equal(t, c.want, s.runningEpochMayWait(1), name)
		require.Equal(t, c.want, committed.isSmall(), name)
	}
}

func TestALateReportOfACommitDoesNotRefillTheAllowance(t *testing.T) {
	now, a := time.Unix(1_000_000, 0), allowance{interval: time.Second}
	for range smallCommitBurst {
		a.use(now)
	}

	a.use(now.Add(-3 * time.Second)) // the slow commit of another source

	require.Equal(t, time.Second, a.wait(now))
}

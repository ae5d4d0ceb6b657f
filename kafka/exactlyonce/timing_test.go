package exactlyonce

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
)

func TestDelayBetweenCommits(t *testing.T) {
	const ms = time.Millisecond
	for name, tt := range map[string]struct {
		downstream bool
		took       time.Duration
		events     []int // of each commit
		want       time.Duration
	}{
		"the first":                       {want: 25 * ms},
		"fast":                            {took: 5 * ms, events: []int{1}, want: 25 * ms},
		"less fast":                       {took: 8 * ms, events: []int{1}, want: 40 * ms},
		"slow":                            {took: time.Second, events: []int{1}, want: 50 * ms},
		"busy":                            {took: 15 * ms, events: []int{250, 250}, want: 50 * ms},
		"busy behind a source":            {true, 15 * ms, []int{250, 250}, 25 * ms},
		"one small epoch behind a source": {true, 15 * ms, []int{250, 250, 2}, 25 * ms},
		"low traffic behind a source":     {true, 15 * ms, []int{5, 5, 5}, 50 * ms},
		"after a burst behind a source":   {true, 15 * ms, []int{250, 5, 5, 5, 5}, 50 * ms},
	} {
		average := 0.0
		for _, events := range tt.events {
			average = averageEvents(average, events)
		}
		require.Equal(t, tt.want, commitDelay(50*ms, tt.took, average, tt.downstream), name)
	}
}

func TestIdleDelay(t *testing.T) {
	for interval, want := range map[time.Duration]time.Duration{
		5 * time.Millisecond:  200 * time.Millisecond,
		50 * time.Millisecond: time.Second,
		time.Minute:           time.Minute,
	} {
		require.Equal(t, want, idleDelay(interval), interval)
	}
}

func TestEpochLimits(t *testing.T) {
	for name, tt := range map[string]struct {
		partitions            int
		took                  time.Duration
		budget, bytesPerEvent int
		want                  epochLimits
	}{
		"the configured size":                {2, 2 * time.Second, 0, 512, epochLimits{events: 24_000}},
		"a quarter after a slow commit":      {2, 2*time.Second + 1, 0, 512, epochLimits{events: 6000, slow: true}},
		"partitions block at their share":    {2, 0, 4 << 20, 512, epochLimits{events: 2048, bytes: 2 << 20}},
		"duplicates count as 128 bytes":      {2, 0, 4 << 20, 0, epochLimits{events: 8192, bytes: 2 << 20}},
		"other rows count up to 2 KiB":       {2, 0, 4 << 20, 1 << 20, epochLimits{events: 512, bytes: 2 << 20}},
		"a large budget raises no limit":     {1, time.Minute, 64 << 20, 512, epochLimits{events: 6000, bytes: 64 << 20, slow: true}},
		"one event always fits":              {100, 0, 16_000, 512, epochLimits{events: 1, bytes: 160}},
		"a member that has no partition yet": {0, 0, 4 << 20, 512, epochLimits{events: 24_000}},
	} {
		require.Equal(t, tt.want, nextLimits(24_000, tt.partitions, tt.took, tt.budget, tt.bytesPerEvent), name)
	}
}

func TestAnEpochEndsAtItsLimitAndBlocksAtTwiceThat(t *testing.T) {
	for _, tt := range []struct {
		before, after int
		ends, blocks  bool
	}{
		{98, 99, false, false},
		{99, 100, true, false},
		{100, 199, false, false},
		{199, 200, false, true},
		{0, 2000, true, true},
	} {
		require.Equal(t, tt.ends, becameFull(tt.before, tt.after, 100), tt)
		require.Equal(t, tt.blocks, overfull(tt.after, 100), tt)
	}
}

func TestMaxAgeOfAGrowingEpoch(t *testing.T) {
	for name, tt := range map[string]struct {
		hasTable, inTime bool
		limits           epochLimits
		stallAfter, want time.Duration
	}{
		"five seconds":                {true, true, epochLimits{}, 30 * time.Second, 5 * time.Second},
		"its commit could be aborted": {true, false, epochLimits{}, 30 * time.Second, 2 * time.Second},
		"one check of the watchdog":   {true, true, epochLimits{}, 6 * time.Second, time.Second},
		"no table, so no rows merge":  {false, true, epochLimits{}, 30 * time.Second, time.Second},
		"the last commit was slow":    {true, true, epochLimits{slow: true}, 30 * time.Second, 0},
		"the epoch has a byte budget": {true, true, epochLimits{bytes: 1}, 30 * time.Second, 0},
	} {
		require.Equal(t, tt.want, maxGrowthAge(tt.hasTable, tt.inTime, tt.limits, tt.stallAfter), name)
	}
}

func TestAnEpochGrowsDuringABacklog(t *testing.T) {
	for name, tt := range map[string]struct {
		partition      backlog
		upstream, want bool
	}{
		"lag of a quarter of an epoch": {backlog{size: 1, limit: 100, lag: 25}, false, true},
		"less lag":                     {backlog{size: 1, limit: 100, lag: 24}, false, false},
		"the upstream lags":            {backlog{limit: 100}, true, true},
		"behind an open transaction":   {backlog{limit: 100, lag: 1000}, false, false},
		"the next record is blocked":   {backlog{size: 1, limit: 100, lag: 1000, blocked: true}, false, false},
		"199,999 events in total":      {backlog{size: 199_994, limit: 100, lag: 1000}, false, true},
		"200,000 events in total":      {backlog{size: 199_995, limit: 100, lag: 1000}, true, false},
	} {
		require.Equal(t, tt.want, shouldGrow([]backlog{tt.partition, {size: 5, limit: 100}}, tt.upstream), name)
	}
}

func TestBudgetAfterACommit(t *testing.T) {
	const kiB, miB, s = 1 << 10, 1 << 20, time.Second
	previous := timedLoad{load{bytes: miB}, 3 * s}
	for name, tt := range map[string]struct {
		budget    int
		load      load
		took      time.Duration
		throttled throttling
		want      int
	}{
		"none without throttling":           {0, load{bytes: 8 * miB}, 0, throttling{}, 0},
		"aims at one second of throttling":  {0, load{bytes: 8 * miB}, 0, throttling{4 * s, 4 * s, 0}, 2 * miB},
		"at most twice the throttled epoch": {0, load{bytes: miB}, 0, throttling{s / 10, s, 0}, 2 * miB},
		"at least one request":              {0, load{bytes: miB}, 0, throttling{60 * s, 60 * s, 0}, 256 * kiB},
		"throttling never raises it":        {miB, load{bytes: miB}, 0, throttling{s / 10, s, 0}, miB},
		"a fast commit doubles it":          {miB, load{}, s, throttling{}, 2 * miB},
		"a slow one of the same size too":   {miB, load{bytes: miB}, 9 * s, throttling{}, 2 * miB},
		"and a larger one that is as slow":  {miB, load{bytes: 2 * miB}, 4 * s, throttling{}, 2 * miB},
		"larger and slower halves it":       {miB, load{bytes: 2 * miB}, 6 * s, throttling{}, 512 * kiB},
		"smaller, faster and still slow":    {miB, load{bytes: miB / 2}, s + 1, throttling{}, 512 * kiB},
		"but not below 16 KiB":              {20 * kiB, load{bytes: 2 * miB}, 6 * s, throttling{}, 16 * kiB},
		"a slow commit starts no budget":    {0, load{bytes: 2 * miB}, 6 * s, throttling{}, 0},
		"up to 64 MiB":                      {32 * miB, load{}, 0, throttling{}, 64 * miB},
		"lifted beyond that":                {64 * miB, load{}, 0, throttling{}, 0},
		"under a quota, up to one request":  {128 * kiB, load{}, 0, throttling{total: s}, 256 * kiB},
		"a small epoch proves nothing":      {miB, load{}, 0, throttling{0, s, time.Hour}, miB},
		"nor does a burst":                  {miB, load{full: true}, 0, throttling{0, s, 15 * s}, miB},
		"a full epoch after the window":     {miB, load{full: true}, 0, throttling{0, s, 16 * s}, 2 * miB},
	} {
		require.Equal(t, tt.want, budgetAfterCommit(tt.budget, timedLoad{tt.load, tt.took}, previous, tt.throttled), name)
	}
}

func TestBudgetAfterATimeout(t *testing.T) {
	const kiB, miB = 1 << 10, 1 << 20
	for name, tt := range map[string]struct {
		budget, bytes int
		throttled     bool
		want          int
	}{
		"half of the epoch":              {0, 8 * miB, false, 4 * miB},
		"half of a smaller budget":       {miB, 8 * miB, false, 512 * kiB},
		"at least 16 KiB":                {20 * kiB, 8 * miB, false, 16 * kiB},
		"a small epoch is not the cause": {0, 16 * kiB, false, 0},
		"one request under a quota":      {0, 8 * miB, true, 256 * kiB},
		"a quota never raises it":        {64 * kiB, kiB, true, 64 * kiB},
	} {
		require.Equal(t, tt.want, budgetAfterTimeout(tt.budget, tt.bytes, tt.throttled), name)
	}
}

func TestCommitTimeoutGrowsWhileCommitsFail(t *testing.T) {
	unknown, fenced, other := errUnknownOutcome, error(sarama.ErrProducerFenced), errors.New("x")
	for name, tt := range map[string]struct {
		factor  int
		commits int64
		err     error
		want    int
	}{
		"a timeout":                    {1, 0, unknown, 2},
		"the broker timed out first":   {4, 99, fenced, 8},
		"the maximum":                  {8, 0, unknown, 8},
		"another error":                {4, 0, other, 4},
		"the brokers were fast before": {8, 100, unknown, 2},
		"the brokers are fast again":   {8, 100, other, 1},
		"the brokers allow no more":    {8, 0, at("broker", sarama.ErrInvalidTransactionTimeout), 1},
	} {
		require.Equal(t, tt.want, nextTimeoutFactor(tt.factor, tt.commits, tt.err), name)
	}
}

func TestLaggingPartitionsWithoutATableShareLargerEpochs(t *testing.T) {
	for name, tt := range map[string]struct {
		hasTable   bool
		lastCommit time.Duration
		lags       []int64
		want       []int
	}{
		"one hot partition":        {false, 0, []int64{100, 99, 0}, []int{400, 100, 100}},
		"two":                      {false, 0, []int64{5000, 0, 100}, []int{200, 100, 200}},
		"never less than usual":    {false, 0, slices.Repeat([]int64{100}, 9), slices.Repeat([]int{100}, 9)},
		"the last commit was slow": {false, time.Minute, []int64{100, 0}, []int{25, 25}},
		"with a table":             {true, 0, []int64{100, 0}, []int{100, 100}},
	} {
		s := &session{a: &Attempt{cfg: &Config{hasTable: tt.hasTable, MaxEpochEvents: 100, pacer: &pacer{}}}}
		for i, lag := range tt.lags {
			s.byID = append(s.byID, newOwnedPartition(int32(i), 100, nil))
			s.byID[i].lag = lag
		}
		s.applyLimits(tt.lastCommit)
		for i, op := range s.byID {
			require.Equal(t, tt.want[i], op.limit, name)
			op.lag = 0
		}
		s.applyLimits(0)
		require.Equal(t, 100, s.byID[0].limit, "%s, after the backlog", name)
	}
}

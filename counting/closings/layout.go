package closings

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"deliverystat/model"
)

// Marker is the reserved scope by which a partition announces that it counts in buckets.
const Marker = "~"

// Reserved reports whether a scope belongs to this package, rather than naming a set of deliveries.
func Reserved(scope string) bool { return strings.HasPrefix(scope, Marker) }

// Layout describes the buckets of a partition.
type Layout struct {
	Window time.Duration
	Step   time.Duration // the length of a bucket

	skew     time.Duration
	statuses []string // by rank; "" for live ones
}

// NewLayout returns the layout for an allowed lateness and a terminal skew.
func NewLayout(lifecycle *model.Lifecycle, window, skew time.Duration) *Layout {
	l := &Layout{Window: window, Step: stepOf(window), skew: skew, statuses: make([]string, lifecycle.Len())}
	for i := range l.statuses {
		if s := model.Status(i); lifecycle.Terminal(s) {
			l.statuses[i] = lifecycle.Name(s)
		}
	}
	return l
}

// stepOf returns the longest step that fits at least 96 times into window. Each step divides a
// quarter hour, so midnight in any time zone starts a bucket.
func stepOf(window time.Duration) time.Duration {
	for _, step := range []time.Duration{
		15 * time.Minute, 5 * time.Minute, time.Minute, 15 * time.Second, 5 * time.Second, time.Second,
		100 * time.Millisecond, 10 * time.Millisecond,
	} {
		if step <= window/96 {
			return step
		}
	}
	return time.Millisecond
}

// Marker returns the scope that each full tally contains.
func (l *Layout) Marker() model.ScopeCounts {
	text := fmt.Sprintf("%d,%d,%d,%s", l.Window, l.Step, l.skew, strings.Join(l.statuses, ","))
	return model.ScopeCounts{Scope: Marker, Counts: []model.StatusCount{{Status: text, Live: 1}}}
}

// Shared returns the layout of all partitions, given the total of the scope Marker. It returns
// nil if one of them has no buckets, or another layout.
func Shared(total []model.StatusCount, partitions int) *Layout {
	if len(total) != 1 || total[0].Live != int64(partitions) {
		return nil
	}
	l, text := &Layout{}, total[0].Status
	for _, d := range []*time.Duration{&l.Window, &l.Step, &l.skew} {
		field, rest, _ := strings.Cut(text, ",")
		n, err := strconv.ParseUint(field, 10, 63)
		if err != nil {
			return nil
		}
		*d, text = time.Duration(n), rest
	}
	if l.Step == 0 {
		return nil
	}
	l.statuses = strings.Split(text, ",")
	return l
}

// Bucket returns the bucket of an event time.
func (l *Layout) Bucket(t int64) int64 { return t / int64(l.Step) }

// First returns the first bucket that is entirely within the window at a stream time.
func (l *Layout) First(streamTime int64) int64 {
	if streamTime <= int64(l.Window) {
		return 0
	}
	return l.Bucket(streamTime-int64(l.Window)-1) + 1
}

// Since returns the start of the window, given the greatest stream time and eviction watermark of
// all partitions; model.None before the first event. The watermark matters only after the allowed
// lateness was raised, because deliveries evicted under the old value cannot be counted.
func (l *Layout) Since(streamTime, watermark int64) int64 {
	if streamTime == model.None {
		return model.None
	}
	first := l.First(streamTime)
	if watermark != model.None {
		first = max(first, l.Bucket(watermark-int64(l.skew))+1)
	}
	return first * int64(l.Step)
}

package demo

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"deliverystat/cmd/internal/simulate"
	"deliverystat/cmd/internal/trial"
	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/internal/closings"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// The history of the market goes back to the same weekday of last week.
const (
	week     = 8 * 24 * time.Hour
	weekStep = 5 * time.Minute
)

// writeWeek writes a synthetic history: the current counts, scaled by the time of day.
func (o *Options) writeWeek(ctx context.Context, client kafka.ClientConfig, last map[string]delivery, now time.Time) error {
	lifecycle := o.Lifecycle()
	thresholds, err := o.Stuck(lifecycle)
	if err != nil {
		return err
	}
	var present []codecs.ScopeCounts
	var stats []codecs.ScopeStays
	var promises []codecs.PromiseCounts
	scopes := byScope(last, o.Settings(lifecycle).Dimensions)
	for _, scope := range slices.Sorted(maps.Keys(scopes)) {
		present = append(present, codecs.ScopeCounts{Scope: scope, Counts: countsOf(scopes[scope], lifecycle)})
		stats = append(stats, statusStatsOf(scopes[scope], lifecycle, thresholds, now))
		var promised codecs.PromiseCounts
		for _, d := range scopes[scope] {
			promised.Add(d.promise(lifecycle, now))
		}
		promises = append(promises, promised)
	}
	producer, err := simulate.NewProducer(client, o.Topics().History, nil)
	if err != nil {
		return err
	}
	window := closings.NewLayout(lifecycle, o.AllowedLateness, 0)
	random := rand.New(rand.NewPCG(o.Seed, 0x7765656b))
	for at := now.Add(-week).Truncate(weekStep); at.Before(now.Add(-time.Minute)); at = at.Add(weekStep) {
		factor := rhythm(at) / rhythm(now) * (1 + 0.02*random.NormFloat64())
		if now.Sub(at) > 24*time.Hour {
			factor *= 0.92 // business grows
		}
		past := codecs.PastCounts{
			Position: codecs.Position{Next: make([]int64, trial.Partitions)}, EventTime: at.UnixNano(), Window: o.AllowedLateness,
			Scopes: scaled(present, factor), Stays: scaledStats(stats, factor, 0.95+0.05*random.NormFloat64()),
			Promises:    scaledPromises(promises, factor),
			ClosedSince: window.Since(at.UnixNano(), codecs.None),
		}
		if err := producer.Send(ctx, simulate.Record{Value: codecs.AppendPastCounts(nil, &past), Time: at.UnixNano()}); err != nil {
			return errors.Join(err, producer.Close())
		}
	}
	return producer.Close()
}

// rhythm is how busy a market is at a time of the day, with its peaks at noon and in the
// evening.
func rhythm(at time.Time) float64 {
	hour := float64(at.Hour()) + float64(at.Minute())/60
	peak := func(when, width float64) float64 { return math.Exp(-math.Pow((hour-when)/width, 2)) }
	return 0.25 + 0.7*peak(12.3, 1.6) + peak(18.8, 2.2) + 0.2*peak(22, 1.5)
}

// countsOf counts deliveries by their last events, in the order of the status names.
func countsOf(deliveries []*delivery, lifecycle *codecs.Lifecycle) []codecs.StatusCount {
	counts := map[codecs.Status]codecs.StatusCount{}
	for _, d := range deliveries {
		n := counts[d.Status]
		n.Status = lifecycle.Name(d.Status)
		if lifecycle.Terminal(d.Status) {
			n.Closed++
		} else {
			n.Live++
		}
		counts[d.Status] = n
	}
	return slices.SortedFunc(maps.Values(counts), func(a, b codecs.StatusCount) int { return cmp.Compare(a.Status, b.Status) })
}

// scaled returns the counts of a market that is larger by a factor.
func scaled(scopes []codecs.ScopeCounts, factor float64) []codecs.ScopeCounts {
	out := make([]codecs.ScopeCounts, 0, len(scopes))
	for _, s := range scopes {
		scope := codecs.ScopeCounts{Scope: s.Scope}
		for _, n := range s.Counts {
			n.Live = int64(math.Round(float64(n.Live) * factor))
			n.Closed = int64(math.Round(float64(n.Closed) * windowFactor(factor)))
			scope.Counts = append(scope.Counts, n)
		}
		out = append(out, scope)
	}
	return out
}

// windowFactor scales the closed deliveries, since a whole window changes more slowly than the live ones.
func windowFactor(factor float64) float64 { return 0.9 + 0.1*min(factor, 2) }

// statusStatsOf returns the status statistics of deliveries, as if each had entered its status with its last event.
func statusStatsOf(deliveries []*delivery, lifecycle *codecs.Lifecycle, thresholds map[codecs.Status]time.Duration, now time.Time) codecs.ScopeStays {
	ages := map[codecs.Status][]time.Duration{}
	for _, d := range deliveries {
		if !lifecycle.Terminal(d.Status) {
			ages[d.Status] = append(ages[d.Status], max(0, now.Sub(time.Unix(0, max(d.OccurredAt, d.StartsAt)))))
		}
	}
	byRank := make([]codecs.Stays, lifecycle.Len())
	for status, all := range ages {
		slices.Sort(all)
		byRank[status] = codecs.Stays{Live: int32(len(all)), Median: int32(all[len(all)/2].Seconds()), P90: int32(all[len(all)*9/10].Seconds())}
		if within, _ := slices.BinarySearch(all, thresholds[status]); thresholds[status] > 0 {
			byRank[status].Stuck = int32(len(all) - within)
		}
	}
	return codecs.NewScopeStays(lifecycle, byRank)
}

// scaledStats returns the status statistics of a market that is larger by a factor, and slower by another.
func scaledStats(scopes []codecs.ScopeStays, larger, slower float64) []codecs.ScopeStays {
	times := func(n int32, factor float64) int32 { return int32(math.Round(float64(n) * factor)) }
	out := make([]codecs.ScopeStays, len(scopes))
	for i, scope := range scopes {
		for _, s := range scope.Statuses {
			s.Stays = codecs.Stays{Live: times(s.Live, larger), Stuck: times(s.Stuck, larger), Median: times(s.Median, slower), P90: times(s.P90, slower)}
			out[i].Statuses = append(out[i].Statuses, s)
		}
	}
	return out
}

// byScope returns the deliveries that each scope counts.
func byScope(last map[string]delivery, dimensions []codecs.Attribute) map[string][]*delivery {
	scopes := map[string][]*delivery{}
	for _, d := range last {
		scopes[processors.AllScope] = append(scopes[processors.AllScope], &d)
		for _, dimension := range dimensions {
			scope := processors.DimensionScope(dimension, d.Attributes[dimension])
			scopes[scope] = append(scopes[scope], &d)
		}
	}
	return scopes
}

// promise returns what d adds to the promise counts at now.
func (d *delivery) promise(l *codecs.Lifecycle, now time.Time) (p codecs.PromiseCounts) {
	closed, left := l.Terminal(d.Status), time.Unix(0, d.PromisedBy).Sub(now)
	if closed {
		p.Closed = 1
	}
	switch {
	case d.PromisedBy == 0, closed && !l.Successful(d.Status):
	case closed && d.OccurredAt <= d.firstPromise:
		p.OnTime = 1
	case closed:
		p.Late = 1
	case left < 0:
		p.WithPromise, p.Overdue = 1, 1
	case left < desk.DefaultMargin:
		p.WithPromise, p.AtRisk = 1, 1
	default:
		p.WithPromise = 1
	}
	return p
}

// scaledPromises returns the promise counts of a market that is larger by a factor.
func scaledPromises(scopes []codecs.PromiseCounts, factor float64) []codecs.PromiseCounts {
	// Rounding down keeps the parts within their totals.
	live := func(n int32) int32 { return int32(float64(n) * factor) }
	closed := func(n int32) int32 { return int32(float64(n) * windowFactor(factor)) }
	out := make([]codecs.PromiseCounts, len(scopes))
	for i, p := range scopes {
		out[i] = codecs.PromiseCounts{
			WithPromise: live(p.WithPromise), Overdue: live(p.Overdue), AtRisk: live(p.AtRisk),
			Closed: closed(p.Closed), OnTime: closed(p.OnTime), Late: closed(p.Late),
		}
	}
	return out
}

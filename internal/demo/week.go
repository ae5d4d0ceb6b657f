package demo

import (
	"context"
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/closings"
	"deliverystat/internal/simulation"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// The history of the market goes back to the same weekday of last week.
const (
	week     = 8 * 24 * time.Hour
	weekStep = 5 * time.Minute
)

// writeWeek writes the counts that a service would have answered during the last days: those
// of now, in the rhythm of a day.
func (o *Options) writeWeek(ctx context.Context, client kafka.ClientConfig, last map[string]codecs.Event, now time.Time) error {
	producer, err := simulation.NewProducer(client, o.Topics().History, nil)
	if err != nil {
		return err
	}
	present := o.countsOf(last)
	window := closings.NewLayout(o.Lifecycle(), o.AllowedLateness, 0)
	random := rand.New(rand.NewPCG(o.Seed, 0x7765656b))
	for at := now.Add(-week).Truncate(weekStep); at.Before(now.Add(-time.Minute)); at = at.Add(weekStep) {
		factor := rhythm(at) / rhythm(now) * (1 + 0.02*random.NormFloat64())
		if now.Sub(at) > 24*time.Hour {
			factor *= 0.92 // business grows
		}
		past := codecs.PastCounts{
			Position: codecs.Position{Next: make([]int64, partitions)}, EventTime: at.UnixNano(), Window: o.AllowedLateness,
			Scopes: scaled(present, factor), ClosedSince: window.Since(at.UnixNano(), codecs.None),
		}
		if err := producer.Send(ctx, simulation.Record{Value: codecs.AppendPastCounts(nil, &past), Time: at.UnixNano()}); err != nil {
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

// countsOf returns the counts of deliveries by their last events: of all, and of each value of
// a dimension.
func (o *Options) countsOf(last map[string]codecs.Event) []codecs.ScopeCounts {
	lifecycle := o.Lifecycle()
	dimensions := o.Settings(lifecycle).Dimensions
	scopes := map[string]map[string]codecs.StatusCount{}
	for _, e := range last {
		in := []string{processors.AllScope}
		for _, d := range dimensions {
			in = append(in, processors.DimensionScope(d, e.Attributes[d]))
		}
		for _, scope := range in {
			if scopes[scope] == nil {
				scopes[scope] = map[string]codecs.StatusCount{}
			}
			n := scopes[scope][lifecycle.Name(e.Status)]
			n.Status = lifecycle.Name(e.Status)
			if lifecycle.Terminal(e.Status) {
				n.Closed++
			} else {
				n.Live++
			}
			scopes[scope][n.Status] = n
		}
	}
	var out []codecs.ScopeCounts
	for _, scope := range slices.Sorted(maps.Keys(scopes)) {
		counts := codecs.ScopeCounts{Scope: scope}
		for _, status := range slices.Sorted(maps.Keys(scopes[scope])) {
			counts.Counts = append(counts.Counts, scopes[scope][status])
		}
		out = append(out, counts)
	}
	return out
}

// scaled returns the counts of a market that is larger by a factor.
func scaled(scopes []codecs.ScopeCounts, factor float64) []codecs.ScopeCounts {
	out := make([]codecs.ScopeCounts, 0, len(scopes))
	for _, s := range scopes {
		scope := codecs.ScopeCounts{Scope: s.Scope}
		for _, n := range s.Counts {
			n.Live = int64(math.Round(float64(n.Live) * factor))
			scope.Counts = append(scope.Counts, n)
		}
		out = append(out, scope)
	}
	return out
}

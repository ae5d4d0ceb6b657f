package demo

import (
	"time"

	"deliverystat/codecs"
	"deliverystat/desk"
)

// promisesOf returns the promise counts of deliveries.
func promisesOf(deliveries []*delivery, lifecycle *codecs.Lifecycle, now time.Time) (sum codecs.PromiseCounts) {
	for _, d := range deliveries {
		sum.Add(d.promise(lifecycle, now))
	}
	return sum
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

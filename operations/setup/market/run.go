package market

import (
	"context"
	"fmt"
	"io"
	"time"

	"deliverystat/internal/backoff"
	"deliverystat/processors/simulator"
)

// Produce sends the records of a market at a pace, until next has no more.
func Produce(ctx context.Context, next func() (simulator.Record, bool), to *Producer, rate float64) error {
	pace := NewPace(rate)
	for {
		if err := pace.Wait(ctx); err != nil {
			return err
		}
		r, ok := next()
		if !ok {
			return nil
		}
		if err := to.Send(ctx, Record{Key: []byte(r.Key), Value: r.Value}); err != nil {
			return err
		}
	}
}

// Progress shows on one line of a terminal how many of total records are sent,
// until stop is called.
func Progress(w io.Writer, total int, sent func() int64) (stop func()) {
	done, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		ticker := time.NewTicker(200 * time.Millisecond)
		defer ticker.Stop()
		start := time.Now()
		show := func(end string) {
			n := sent()
			rate := float64(n) / max(time.Since(start).Seconds(), 0.001)
			_, _ = fmt.Fprintf(w, "\r%d of %d events sent, %.0f per second%s", n, total, rate, end)
		}
		for {
			select {
			case <-ticker.C:
				show("   ")
			case <-done:
				show("   \n")
				return
			}
		}
	}()
	return func() { close(done); <-stopped }
}

// Pace spreads records evenly over time, and makes up for pauses of less than a
// second. It is not safe for concurrent use.
type Pace struct {
	interval time.Duration
	next     time.Time
}

// NewPace returns a pace of rate records per second; 0 is unlimited.
func NewPace(rate float64) *Pace {
	if rate <= 0 {
		return &Pace{}
	}
	return &Pace{interval: time.Duration(float64(time.Second) / rate)}
}

// Wait returns when the next record is due, or with the error of ctx.
func (p *Pace) Wait(ctx context.Context) error {
	if p.interval == 0 {
		return ctx.Err()
	}
	now := time.Now()
	if p.next.Before(now.Add(-time.Second)) {
		p.next = now
	}
	due := p.next
	p.next = p.next.Add(p.interval)
	// Timers are coarse: below a millisecond several records go at once.
	if due.Sub(now) < time.Millisecond {
		return ctx.Err()
	}
	return backoff.Pause(ctx, due.Sub(now))
}

package command

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"deliverystat/internal/humanize"
	"deliverystat/internal/memory"
	"deliverystat/internal/terminal"
	"deliverystat/kafka"
	"deliverystat/operations/exit"
)

// RunLong runs the work of a command that may read whole topics. It shows the progress of those reads, and ends the
// work before it exceeds the memory limit. memoryRemedy says what the user should do then.
//
// timeout is the value of --timeout. If the user has set the flag, it limits the whole work. No default suits
// deployments of all sizes, so the default limits only the time without progress.
func (p *Process) RunLong(
	ctx context.Context, timeout time.Duration, memoryRemedy string, work func(context.Context) error,
) error {
	s := &supervisor{
		timeout: timeout, total: p.Parsed != nil && p.Parsed.IsSet("timeout"),
		progress: p.Progress(), memory: p.Memory(), memoryRemedy: memoryRemedy, heap: p.pacer(),
	}
	return s.run(ctx, work)
}

// supervisor is one call of [Process.RunLong].
type supervisor struct {
	timeout      time.Duration
	total        bool // the timeout includes the time with progress
	progress     *terminal.Progress
	memory       *memory.Budget
	memoryRemedy string
	stop         context.CancelCauseFunc

	mu      sync.Mutex
	fetched time.Time // when a read last made progress
	records int64
	heap    *heapPacer
}

func (s *supervisor) run(parent context.Context, work func(context.Context) error) error {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer s.progress.Clear()
	if s.total {
		var cancel context.CancelFunc
		parent, cancel = context.WithTimeout(parent, s.timeout)
		defer cancel()
	}
	ctx, stop := context.WithCancelCause(parent)
	defer stop(nil)
	s.stop = stop
	if !s.total {
		watcher.Go(func() { s.stopWhenStalled(ctx) })
	}
	err := work(kafka.WithFetchTrace(stoppable{ctx, parent}, s.observe))
	return s.explain(err, context.Cause(ctx))
}

// explain adds the remedy to the error of the work. cause is why the work was stopped, or nil.
func (s *supervisor) explain(err, cause error) error {
	if err == nil {
		return nil
	}
	if errors.As(cause, new(*memory.ExceededError)) {
		err = cause
	}
	switch {
	case errors.As(err, new(*memory.ExceededError)):
		return exit.With(exit.Usage, fmt.Errorf("%w: %s", err, s.memoryRemedy))
	case !errors.Is(cause, context.DeadlineExceeded):
		return err
	case s.total:
		return fmt.Errorf("%w; --timeout=%v has elapsed: it is safe to run the command again with a longer one, "+
			"or without the flag, which lets it run as long as it makes progress", err, s.timeout)
	}
	return fmt.Errorf("%w; there was no progress for %v: check deliverystat status, or set a longer --timeout",
		err, s.timeout)
}

func (s *supervisor) observe(f kafka.FetchTrace) {
	if err := s.memory.Reserve(0); err != nil {
		s.stop(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.heap.adaptToRead()
	if !f.Repeated {
		s.fetched = time.Now()
	}
	s.records += int64(f.Records)
	s.progress.ShowDetail(fmt.Sprintf("reading %s/%d: %d%%, %s records in all",
		f.Topic, f.Partition, 100*(f.Next-f.From)/(f.To-f.From), humanize.Thousands(s.records)))
}

func (s *supervisor) stopWhenStalled(ctx context.Context) {
	for left := s.timeout; left > 0; left = s.timeout - s.idle() {
		select {
		case <-ctx.Done():
			return
		case <-time.After(left):
		}
	}
	s.stop(context.DeadlineExceeded)
}

// idle returns the time since the last progress.
func (s *supervisor) idle() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return min(time.Since(s.fetched), time.Since(s.progress.Changed()))
}

// stoppable is a context that ends like one with a deadline if its cause is context.DeadlineExceeded. Messages and
// exit codes tell a timeout from an interrupt by that error, and a real deadline cannot be moved.
//
//nolint:containedctx // it is a context itself
type stoppable struct {
	context.Context
	parent context.Context
}

func (c stoppable) Err() error {
	err := c.Context.Err()
	if err != nil && errors.Is(context.Cause(c.Context), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}

// Value bypasses the embedded context. Derived contexts would otherwise find it, and copy its error.
func (c stoppable) Value(key any) any { return c.parent.Value(key) }

// Package readtrace lets a command observe the long reads that libraries make for it. As in net/http/httptrace, the
// observer travels in the context, so no reader needs a parameter for it.
package readtrace

import "context"

// Fetch describes a fetch after which its read continues. A read of only one fetch is not reported: that is how
// a waiting command polls a live topic, and waiting is no progress.
type Fetch struct {
	Topic     string
	Partition int32
	Records   int
	// The read covers the offsets [From, To), and continues at Next.
	From, Next, To int64
	// Repeated means that the read is a further attempt at something that keeps failing.
	Repeated bool
}

type observerKey struct{}

// With returns a context whose reads are passed to observe, from any goroutine.
func With(ctx context.Context, observe func(Fetch)) context.Context {
	return context.WithValue(ctx, observerKey{}, observe)
}

// Repeating returns a context whose reads are marked as repeated.
func Repeating(ctx context.Context) context.Context {
	return With(ctx, func(f Fetch) {
		f.Repeated = true
		Report(ctx, f)
	})
}

// Report passes f to the observer of ctx, if there is one.
func Report(ctx context.Context, f Fetch) {
	if observe, ok := ctx.Value(observerKey{}).(func(Fetch)); ok {
		observe(f)
	}
}

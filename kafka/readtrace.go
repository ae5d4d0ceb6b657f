package kafka

import "context"

// A command can observe the long reads that libraries make for it. As in net/http/httptrace, the observer travels in
// the context, so no reader needs a parameter for it.

// FetchTrace describes a fetch after which its read continues. A read of only one fetch is not reported: that is how
// a waiting command polls a live topic, and waiting is no progress.
type FetchTrace struct {
	Topic     string
	Partition int32
	Records   int
	// The read covers the offsets [From, To), and continues at Next.
	From, Next, To int64
	// Repeated means that the read is a further attempt at something that keeps failing.
	Repeated bool
}

type observerKey struct{}

// WithFetchTrace returns a context whose reads are passed to observe, from any goroutine.
func WithFetchTrace(ctx context.Context, observe func(FetchTrace)) context.Context {
	return context.WithValue(ctx, observerKey{}, observe)
}

// WithRepeatedFetches returns a context whose reads are marked as repeated.
func WithRepeatedFetches(ctx context.Context) context.Context {
	return WithFetchTrace(ctx, func(f FetchTrace) {
		f.Repeated = true
		TraceFetch(ctx, f)
	})
}

// TraceFetch passes f to the observer of ctx, if there is one.
func TraceFetch(ctx context.Context, f FetchTrace) {
	if observe, ok := ctx.Value(observerKey{}).(func(FetchTrace)); ok {
		observe(f)
	}
}

package kafka

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

// retryLogInterval is the least time between two log entries about the retries of a client.
const retryLogInterval = 10 * time.Second

// WithRetries returns a client on which each [Request] is repeated for [ElectionBudget], or until ctx ends. That suits
// a command, whose work is lost with one failed request. A replica's probes fail quickly instead, and are repeated anyway.
func WithRetries(ctx context.Context, client sarama.Client, logger *slog.Logger) sarama.Client {
	return &retryingClient{Client: client, ctx: ctx, logger: logger}
}

// retryingClient is the result of [WithRetries]. For its unexported methods, nil stands for any other client.
type retryingClient struct {
	sarama.Client

	ctx    context.Context //nolint:containedctx // Sarama's methods take none
	logger *slog.Logger

	mu     sync.Mutex
	gaveUp time.Time // when a request last spent the whole budget
	logged time.Time
}

// Partitions implements sarama.Client.
func (c *retryingClient) Partitions(topic string) ([]int32, error) {
	return Result(Request{Client: c, Topic: topic}, func() ([]int32, error) { return c.Client.Partitions(topic) })
}

func (c *retryingClient) context() context.Context {
	if c == nil {
		return context.Background()
	}
	return c.ctx
}

// allowsRetry reports whether to repeat a request that has been failing for some time. A fault that outlasts the budget
// is no election, so the requests that follow do not wait again. A command such as status can then report the rest in time.
func (c *retryingClient) allowsRetry(failing time.Duration) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if failing >= ElectionBudget {
		c.gaveUp = time.Now()
	}
	return time.Since(c.gaveUp) >= ElectionBudget
}

func (c *retryingClient) logRetry(err error) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.logged) >= retryLogInterval {
		c.logged = time.Now()
		c.logger.Warn("a broker is unavailable or a request timed out; retrying", "err", err)
	}
}

// Package oauth obtains bearer tokens and shares them between the clients of a process.
package oauth

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// Token is a bearer token.
type Token struct {
	Value  string
	Expiry time.Time
}

// Fetch obtains a new token. Its errors must not contain secrets.
type Fetch func(context.Context) (Token, error)

const (
	// fetchTimeout bounds a fetch, during which a broker waits.
	fetchTimeout = 10 * time.Second
	// leastLife is what a cached token must have left: the session that it opens ends with it.
	leastLife = 10 * time.Second
	// Pauses after a failed fetch, with and without a token to go on with.
	renewAgain = 5 * time.Second
	fetchAgain = time.Second
)

// Cache is the one source of a kind of token in a process. It renews the token after four fifths
// of its life, and falls back on the previous one while that is valid. It is safe for concurrent use.
type Cache struct {
	setting string
	fetch   Fetch
	logger  *slog.Logger

	mu    sync.Mutex
	token Token
	next  time.Time // no fetch before it
	err   error     // of the last fetch
}

// NewCache returns an empty cache. Errors name setting.
func NewCache(setting string, fetch Fetch, logger *slog.Logger) *Cache {
	return &Cache{setting: setting, fetch: fetch, logger: logger}
}

// Token returns a token. Concurrent callers wait for one fetch.
func (c *Cache) Token() (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !time.Now().Before(c.next) {
		c.renew()
	}
	if c.err != nil && !time.Now().Before(c.token.Expiry) {
		// Not wrapped: a TLS or network error would be taken for one of a broker.
		return "", fmt.Errorf("%s: requesting a token: %s", c.setting, c.err.Error())
	}
	return c.token.Value, nil
}

func (c *Cache) renew() {
	ctx, cancel := context.WithTimeout(context.Background(), fetchTimeout)
	defer cancel()
	token, err := c.fetch(ctx)
	now := time.Now()
	switch c.err = err; {
	case err == nil:
		c.token, c.next = token, token.Expiry.Add(-max(token.Expiry.Sub(now)/5, leastLife))
	case now.Before(c.token.Expiry):
		c.next = now.Add(min(renewAgain, c.token.Expiry.Sub(now)))
		c.logger.Warn("failed to renew token; using the previous one", "setting", c.setting, "expires", c.token.Expiry, "err", err)
	default:
		c.next = now.Add(fetchAgain)
	}
}

// Package oauth obtains bearer tokens and shares them between the clients of a process.
package oauth

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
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
	// minLifetime is the minimum remaining validity of a cached token, because a session ends with its token.
	minLifetime = 10 * time.Second
	// maxReuse bounds how long a revoked token is presented: Sarama does not report rejections.
	maxReuse = 5 * time.Minute
	// Retry delays after a failed fetch, with and without a valid token.
	renewRetryDelay = 5 * time.Second
	fetchRetryDelay = time.Second
)

// Cache is the one source of a kind of token in a process. It renews the token after four fifths
// of its lifetime, and falls back on the previous one while that is valid. It is safe for concurrent use.
type Cache struct {
	setting string
	fetch   Fetch
	logger  *slog.Logger

	token atomic.Pointer[Token]

	renewing sync.Mutex
	next     time.Time // no fetch before it
	err      error     // of the last fetch
}

// NewCache returns an empty cache. Errors name setting.
func NewCache(setting string, fetch Fetch, logger *slog.Logger) *Cache {
	c := &Cache{setting: setting, fetch: fetch, logger: logger}
	c.token.Store(&Token{})
	return c
}

// Token returns a token. While one caller renews it, the others wait only if it has expired.
func (c *Cache) Token() (string, error) {
	if !c.renewing.TryLock() {
		if token := c.token.Load(); time.Now().Before(token.Expiry) {
			return token.Value, nil
		}
		c.renewing.Lock()
	}
	defer c.renewing.Unlock()
	if !time.Now().Before(c.next) {
		c.renew()
	}
	token := c.token.Load()
	if c.err != nil && !time.Now().Before(token.Expiry) {
		// Not wrapped: a TLS or network error would be mistaken for a broker's.
		return "", fmt.Errorf("%s: requesting a token: %s", c.setting, c.err.Error())
	}
	return token.Value, nil
}

func (c *Cache) renew() {
	ctx, cancel := context.WithTimeout(context.Background(), fetchTimeout)
	defer cancel()
	token, err := c.fetch(ctx)
	now, previous := time.Now(), c.token.Load()
	switch c.err = err; {
	case err == nil:
		lifetime := token.Expiry.Sub(now)
		c.token.Store(&token)
		c.next = now.Add(min(lifetime-max(lifetime/5, minLifetime), maxReuse))
	case now.Before(previous.Expiry):
		c.next = now.Add(min(renewRetryDelay, previous.Expiry.Sub(now)))
		c.logger.Warn("failed to renew token; using the previous one", "setting", c.setting, "expires", previous.Expiry, "err", err)
	default:
		c.next = now.Add(fetchRetryDelay)
	}
}

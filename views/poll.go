package views

import (
	"context"
	"time"

	"deliverystat/internal/backoff"
)

// pollUntil calls done at once and then every interval. It returns true when done does, or false if
// ctx ends first.
func pollUntil(ctx context.Context, interval time.Duration, done func() bool) bool {
	for began := time.Now(); !done(); began = time.Now() {
		if ctx.Err() != nil || backoff.Pause(ctx, backoff.Aligned(began, interval)) != nil {
			return false
		}
	}
	return true
}

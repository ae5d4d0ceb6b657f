package service

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestThePauseAfterARefusalGrowsWhileItLasts(t *testing.T) {
	var r refusal
	now := time.Now()
	require.Empty(t, r.current(now))

	for _, pause := range []time.Duration{time.Minute, 2 * time.Minute, 4 * time.Minute, 8 * time.Minute, 8 * time.Minute} {
		r.note("read-only", now)
		require.Equal(t, "read-only", r.current(now.Add(pause-time.Second)))
		now = now.Add(pause)
		require.Empty(t, r.current(now))
	}

	require.Equal(t, time.Minute, r.note("too large", now.Add(time.Hour)), "forwarding has worked meanwhile")
	r.forget()
	require.Empty(t, r.current(now.Add(time.Hour)))
}

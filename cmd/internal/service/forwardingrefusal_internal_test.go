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

	for _, minutes := range []time.Duration{1, 2, 4, 8, 8} {
		r.note("read-only", now)
		require.Equal(t, "read-only", r.current(now.Add(minutes*time.Minute-time.Second)))
		now = now.Add(minutes * time.Minute)
		require.Empty(t, r.current(now))
	}

	require.Equal(t, time.Minute, r.note("too large", now.Add(time.Hour)), "forwarding has worked meanwhile")
	r.forget()
	require.Empty(t, r.current(now.Add(time.Hour)))
}

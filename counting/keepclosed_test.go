package counting_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
)

func keeping(period time.Duration) *counting.Settings {
	s := counting.DefaultSettings()
	s.KeepClosed = period
	return s
}

func TestKeepClosedIsStoredOnlyBeyondItsDefault(t *testing.T) {
	require.Equal(t, keeping(0).Values(), keeping(24*time.Hour).Values())
	require.Empty(t, counting.ValueOf(keeping(0).Values(), "keep-closed"))

	s := keeping(336 * time.Hour)
	parsed, err := counting.ParseSettings(s.Values(), s.Lifecycle)
	require.NoError(t, err)
	require.Equal(t, 336*time.Hour, parsed.KeepsClosed())
	require.NotEqual(t, keeping(0).Hash(), s.Hash())
}

func TestKeepClosedIsBetweenTheAllowedLatenessAndRememberEndings(t *testing.T) {
	for _, valid := range []time.Duration{0, 24 * time.Hour, 720 * time.Hour} {
		require.NoError(t, keeping(valid).Validate(false))
	}
	require.EqualError(t, keeping(23*time.Hour).Validate(true), "keep-closed: 23h0m0s is shorter than allowed-lateness 24h0m0s")
	require.EqualError(t, keeping(721*time.Hour).Validate(true), "keep-closed: 721h0m0s exceeds remember-endings 720h0m0s")
}

func TestOnlyAShorterKeepClosedNeedsTheFlag(t *testing.T) {
	raised := keeping(336 * time.Hour).ChangeFrom(keeping(0))
	require.True(t, raised.Addition)
	require.False(t, raised.Reread)

	lowered := keeping(0).ChangeFrom(keeping(336 * time.Hour))
	require.False(t, lowered.Addition)
	require.False(t, lowered.Reread)
	require.Equal(t, `keep-closed is "336h0m0s" in the table but "24h0m0s" in the configuration`, lowered.List())
	require.Equal(t, []string{"deliveries that closed over 24h0m0s ago are evicted"}, lowered.Effects)
}

func TestAWarningLastsWhileTheFlowCanShowItsDeliveries(t *testing.T) {
	const day = 24 * time.Hour
	require.Equal(t, 8*day, keeping(0).Retention())
	require.Equal(t, 21*day, keeping(14*day).Retention())
}

package humanize_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/humanize"
)

func TestParse(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]time.Duration{
		"0": 0, "0d": 0, "90s": 90 * time.Second, "3d": 72 * time.Hour, "+3d": 72 * time.Hour, "1.5d": 36 * time.Hour,
		"1d12h30m": 36*time.Hour + 30*time.Minute, "-1d1h": -25 * time.Hour, "106751d": 106751 * 24 * time.Hour,
	} {
		got, err := humanize.ParseDuration(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"", "3", "d", "3 d", "3D", "3days", "1d0", "1d2", "1d-1h", "--1d", "1h2d", "1d1d", "1.2.3d", "106752d", "106751d24h"} {
		_, err := humanize.ParseDuration(text)
		require.Error(t, err, text)
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"3d", "-1.5d2h", "5m", "106751d23h"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := humanize.ParseDuration(text)
		if want, stdErr := time.ParseDuration(text); stdErr == nil {
			require.NoError(t, err)
			require.Equal(t, want, got)
		}
		if err == nil && got != 0 {
			require.Equal(t, text[0] == '-', got < 0, "an overflow")
		}
	})
}

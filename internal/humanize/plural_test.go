package humanize_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/humanize"
)

func TestCount(t *testing.T) {
	for noun, want := range map[string]string{"record": "3 records", "delivery": "3 deliveries", "day": "3 days", "key": "3 keys"} {
		require.Equal(t, want, humanize.Count(3, noun))
		require.Equal(t, "1 "+noun, humanize.Count(1, noun))
	}
}

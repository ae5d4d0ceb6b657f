package sourceprogress_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/sourceprogress"
)

func TestAWaitEndsWithTheWorkOrTheTimeout(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name           string
		whileAdvancing bool
		stopsAt        int64 // of 300 records, of which one is processed each second
		remaining      int64
		waited         time.Duration
	}{
		{"progress outlasts the timeout", true, 0, 0, 5 * time.Minute},
		{"the timeout begins with the last progress", true, 180, 180, 3 * time.Minute},
		{"a fixed timeout ignores progress", false, 0, 240, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			wait := sourceprogress.Wait{Timeout: time.Minute, WhileAdvancing: c.whileAdvancing}

			remaining, err := wait.Until(t.Context(), func() (int64, error) {
				return max(c.stopsAt, 300-int64(time.Since(began).Seconds())), nil
			})

			require.NoError(t, err)
			require.Equal(t, c.remaining, remaining, c.name)
			require.Equal(t, c.waited, time.Since(began), c.name)
		})
	}
}

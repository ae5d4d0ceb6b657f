package status

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/deployment"
)

func TestProcessorsStandStillOnlyIfTheyMissTheCommitsOfABacklog(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		firstCommit, waited time.Duration
		standsStill         bool
	}{
		"an early commit": {firstCommit: time.Second, waited: 5 * time.Second},
		"a slow commit":   {firstCommit: 8 * time.Second, waited: 10 * time.Second},
		"no commit":       {firstCommit: time.Hour, waited: 10 * time.Second, standsStill: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				input := &watch{backlog: &deployment.Backlog{}, consumed: true, firstLag: 1000, lag: 1000}
				r := &waiter{poll: func(_ context.Context, w *watch) error {
					if time.Since(began) >= tt.firstCommit {
						w.lag = 600
					}
					return nil
				}}

				require.NoError(t, r.awaitInput(t.Context(), input))

				require.Equal(t, tt.standsStill, input.standsStill())
				require.Equal(t, tt.waited, time.Since(began))
			})
		})
	}
}

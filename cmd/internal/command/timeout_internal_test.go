package command

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/config"
)

func TestOnlyATimeoutThatTheUserSetsEndsARead(t *testing.T) {
	for name, c := range map[string]struct {
		args []string
		took time.Duration
		err  error
	}{
		"default": {[]string{"read"}, 5 * time.Minute, nil},
		"set":     {[]string{"read", "--timeout=1m"}, time.Minute, context.DeadlineExceeded},
	} {
		var grammar struct {
			config.Common

			Read struct {
				Timeout time.Duration `default:"1m"`
			} `cmd:""`
		}
		parsed, err := config.Parse(&grammar, config.Invocation{Args: c.args})
		require.NoError(t, err, name)
		synctest.Test(t, func(t *testing.T) {
			p := &Process{Parsed: parsed, Stderr: io.Discard}
			read := eachSecond(300, func(ctx context.Context, _ int) { fetch(ctx) })
			began := time.Now()

			err := p.RunLong(t.Context(), grammar.Read.Timeout, "", read)

			require.ErrorIs(t, err, c.err, name)
			require.Equal(t, c.took, time.Since(began), name)
		})
	}
}

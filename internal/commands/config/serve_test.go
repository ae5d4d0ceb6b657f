package config_test

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/commands/config"
)

func TestServeStartsWithATokenFileOfCommentsButNotWithAnEmptyOne(t *testing.T) {
	start := func(tokens string) error {
		var grammar struct {
			config.Common

			Serve config.Serve `cmd:""`
		}
		_, err := config.Parse(&grammar, config.Invocation{
			Args: []string{"serve", "--api-token-file=" + file(t, tokens)}, Stdout: io.Discard, Stderr: io.Discard,
		})
		return err
	}
	require.NoError(t, start("# revoked\n"))
	require.ErrorContains(t, start(" \n"), "api-token-file: the file is empty")
}

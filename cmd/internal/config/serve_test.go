package config_test

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/config"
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

func TestNotifyIsRefusedWhereItCannotWork(t *testing.T) {
	for flags, problem := range map[string]string{
		"--notify":                                       "",
		"--notify --roles=api":                           "",
		"--notify --roles=counts":                        "",
		"--notify --notify-delay=0s":                     "",
		"--sources=delivery-notifications":               "",
		"--notify --roles=processors":                    "set --roles=processors,api",
		"--notify --roles=processors,counts":             "set --roles=processors,api",
		"--notify-delay=25h":                             "notify-delay: want 0s to 24h",
		"--notify --sources=delivery-notifications":      "notify: writes topic delivery-notifications,",
		"--notify --events-topic=delivery-notifications": "notify: writes topic delivery-notifications,",
	} {
		var grammar struct {
			config.Common

			Serve config.Serve `cmd:""`
		}
		_, err := config.Parse(&grammar, config.Invocation{Args: strings.Fields("serve " + flags), Stdout: io.Discard, Stderr: io.Discard})
		if problem == "" {
			require.NoError(t, err, flags)
		} else {
			require.ErrorContains(t, err, problem, flags)
		}
	}
}

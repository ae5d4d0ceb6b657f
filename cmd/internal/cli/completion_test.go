package cli_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
)

func TestEachShellGetsAScriptThatAsksTheProgram(t *testing.T) {
	for _, shell := range []string{"bash", "zsh", "fish"} {
		got := clitest.Invoke(t, "completion", shell)

		require.Zero(t, got.Code, got.Stderr)
		require.Contains(t, got.Stdout, shell+" completion")
		require.Contains(t, got.Stdout, " __complete ")
	}
}

func TestAMistypedCommandListsTheAlternatives(t *testing.T) {
	for args, want := range map[string]string{
		"rules list":   `unknown command "list". The commands of deliverystat rules are: get, set, unset`,
		"warnings get": `unknown command "get". The commands of deliverystat warnings are: acknowledge, list`,
		"topics chek":  `unknown command "chek", did you mean "check"? The commands of deliverystat topics are: acls, check, create`,
		"count":        `unknown command "count", did you mean "counts"? The commands of deliverystat are: archive, close, completion, counts, `,
		"version 2":    `unexpected argument 2`,
	} {
		got := clitest.Invoke(t, strings.Fields(args)...)

		require.Equal(t, 2, got.Code)
		require.Contains(t, got.Stderr, "deliverystat: "+want)
	}
}

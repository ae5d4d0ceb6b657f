package config_test

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/config"
)

func parseServe(args ...string) (*config.Serve, error) {
	var grammar struct {
		config.Common

		Serve config.Serve `cmd:""`
	}
	_, err := config.Parse(&grammar, config.Invocation{Args: append([]string{"serve"}, args...), Stdout: io.Discard, Stderr: io.Discard})
	return &grammar.Serve, err
}

func TestIncompleteSignInSettingsAreRejected(t *testing.T) {
	const valid = "--api-jwt-audience=board --api-jwt-read-groups=* --api-jwt-issuer="
	for args, want := range map[string]string{
		"--api-jwt-issuer=https://id.example":                          "api-jwt-audience: required",
		"--api-jwt-issuer=https://id.example --api-jwt-audience=board": "api-jwt-read-groups: nobody could sign in",
		"--api-jwt-write-groups=desk":                                  "api-jwt-issuer: required",
		valid + "http://id.example":                                    "api-jwt-issuer: want an https URL",
		valid + "id --api-jwt-keys-url=http://id.example/keys":         "api-jwt-keys-url: want an https URL",
		valid + "https://id.example --api-jwt-header=X-JWT:":           "api-jwt-header: want the name of a header",
		valid + "https://id.example --api-jwt-ca-file=absent.pem":      "absent.pem",
	} {
		_, err := parseServe(strings.Fields(args)...)
		require.ErrorContains(t, err, want, args)
	}
}

func TestGroupsMayHaveSpacesAndEscapedCommas(t *testing.T) {
	serve, err := parseServe("--api-jwt-issuer=https://id.example", "--api-jwt-audience=board", `--api-jwt-write-groups=night desk, cn=desk\,ou=groups`)
	require.NoError(t, err)
	require.Equal(t, []string{"night desk", "cn=desk,ou=groups"}, serve.Verification().WriteGroups)
}

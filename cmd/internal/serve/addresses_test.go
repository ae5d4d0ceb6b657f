package serve_test

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/cmd/internal/cli"
	"deliverystat/cmd/internal/config"
)

func TestOnlyACredentialOrTheFlagOpensTheAPI(t *testing.T) {
	tokens := filepath.Join(t.TempDir(), "tokens")
	clitest.WriteFile(t, tokens, "secret\n")
	const (
		serve   = "serve --kafka-brokers=a:1 "
		issuer  = "--api-jwt-issuer=https://id.example --api-jwt-audience=board --api-jwt-read-groups=desk"
		refused = ""
	)
	for line, want := range map[string]string{
		serve:                                          "127.0.0.1:8080",
		serve + "--api-token-file=TOKENS":              ":8080",
		serve + issuer:                                 ":8080",
		serve + "--api-allow-anonymous":                ":8080",
		serve + "--http-address=localhost:1":           "localhost:1",
		serve + "--http-address=[::1]:1":               "[::1]:1",
		serve + "--http-address=:1":                    refused,
		serve + "--http-address=replica-0:1":           refused,
		"demo --api-allow-anonymous":                   "127.0.0.1:8080",
		"demo --http-address=0.0.0.0:1":                refused,
		serve + "--http-address=:1 " + issuer:          ":1",
		serve + "--http-address=:1 --roles=api":        refused,
		serve + "--api-allow-anonymous=false":          "127.0.0.1:8080",
		serve + "--http-address=:1 --roles=counts":     refused,
		serve + "--http-address=:1 --roles=processors": ":1", // it has no API
	} {
		args := strings.Fields(line)
		for i := range args {
			args[i] = strings.Replace(args[i], "TOKENS", tokens, 1)
		}
		parsed, err := config.Parse(&cli.Grammar{}, config.Invocation{Args: args, Stdout: io.Discard, Stderr: io.Discard})
		if want == refused {
			require.ErrorContains(t, err, "--api-token-file or --api-jwt-issuer, or accept anonymous readers with --api-allow-anonymous", line)
			continue
		}
		require.NoError(t, err, line)
		require.Equal(t, want, parsed.Effective()["http-address"], line)
		require.Equal(t, "127.0.0.1:8081", parsed.Effective()["admin-address"], line)
	}
}

package access_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/api/access"
)

// No file may yield a token that an empty Authorization header would match.
func FuzzParseTokens(f *testing.F) {
	for _, seed := range []string{"", " \n", "# none", "a\nb Kim write # note\r\n", "\ufeffa\rb", "a b", "\u00a0#"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		tokens, err := access.ParseTokens(content)
		if !errors.Is(err, access.ErrInvalidLine) {
			require.Equal(t, err != nil, len(tokens) == 0)
		}
		for _, token := range tokens {
			require.Equal(t, []string{token.Secret}, strings.Fields(token.Secret))
			require.False(t, token.Write && token.Name == "")
		}
	})
}

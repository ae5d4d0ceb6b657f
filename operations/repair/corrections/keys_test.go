package corrections

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeysAreEncodedLikeThoseOfTheProducers(t *testing.T) {
	for seen, want := range map[string]string{
		`D-1`:   `42`,
		`7`:     `42`,
		`"D-1"`: `"42"`,
		`{"schema":{"type":"string","optional":false},"payload":"string"}`: `{"schema":{"type":"string","optional":false},"payload":"42"}`,
		`{"schema":{"type":"int64","optional":false},"payload":4}`:         `{"schema":{"type":"int64","optional":false},"payload":42}`,
		`{"delivery_id":"D-1"}`: `{"delivery_id":"42"}`,
		`{"schema":{"type":"struct","fields":[]},"payload":{"id": 1234567}}`: `{"schema":{"type":"struct","fields":[]},"payload":{"id": 42}}`,
	} {
		require.Equal(t, want, string(keyFormatOf(seen).key("42")), seen)
	}
	require.Equal(t, `"<배달 \"1\">"`, string(keyFormatOf(`"D-1"`).key(`<배달 "1">`)))
}

func FuzzKeyFormat(f *testing.F) {
	for _, key := range []string{`D-1`, `"D-1"`, `{"payload":{"id":1}}`, `{}`, `{"a":[]}`} {
		f.Add(key)
	}
	f.Fuzz(func(t *testing.T, key string) {
		require.Contains(t, string(keyFormatOf(key).key("4711")), "4711")
	})
}

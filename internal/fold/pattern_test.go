package fold_test

import (
	"hash/maphash"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/fold"
)

func TestAPatternIgnoresCaseSpacesAndHyphens(t *testing.T) {
	for _, c := range []struct {
		typed, text string
		in, equals  bool
	}{
		{"1Z 999 AA1 000207", "1z999aa1000207", true, true},
		{"401234567890", "4012-3456-7890", true, true},
		{"3456 78", "4012-3456-7890", true, false},
		{"4012\u20133456", "4012\u00a03456", true, true},
		{"josé", "JOSÉ-", true, true},
		{"배송 7", "새벽배송-71", true, false},
		{"a_1", "a1", false, false},
		{"4012 3457", "4012-3456-7890", false, false},
		{"[", "{", false, false}, // they differ as letters do
		{"É", "D-e", false, false},
		{"d-1", "배달 D-1", true, false},
		{"D-99", "D-9", false, false},
		{"-", "D1", true, false},
	} {
		p := fold.NewPattern(c.typed)
		require.Equal(t, c.in, p.In([]byte(c.text)), "%q in %q", c.typed, c.text)
		require.Equal(t, c.equals, p.Equals([]byte(c.text)), "%q equals %q", c.typed, c.text)
	}
}

func TestAPatternIsFoundAtEveryOffset(t *testing.T) {
	for before := range 20 {
		for after := range 10 {
			around := func(text string) []byte {
				return []byte(strings.Repeat("a", before) + text + strings.Repeat("`", after))
			}
			for _, text := range []string{"A-7", "a7", "a\u20137"} {
				require.True(t, fold.NewPattern("A7").In(around(text)), "%s", around(text))
			}
			require.False(t, fold.NewPattern("A7").In(around("A_7")), "%s", around("A_7"))
		}
	}
}

func FuzzPattern(f *testing.F) {
	f.Add("1z 9", "-1Z-9")
	f.Add("k", "\u212a")
	f.Add("aé", "a É")
	naive := func(text string) string {
		return strings.Map(func(r rune) rune {
			if unicode.IsSpace(r) || unicode.Is(unicode.Dash, r) {
				return -1
			}
			return unicode.ToLower(unicode.ToUpper(r))
		}, text)
	}
	seed := maphash.MakeSeed()
	f.Fuzz(func(t *testing.T, typed, text string) {
		p := fold.NewPattern(typed)
		in, equals := p.In([]byte(text)), p.Equals([]byte(text))
		if utf8.ValidString(typed) && utf8.ValidString(text) {
			require.Equal(t, strings.Contains(naive(text), naive(typed)), in)
			require.Equal(t, naive(text) == naive(typed), equals)
			require.Equal(t, equals, fold.Hash(seed, typed) == fold.Hash(seed, text))
		}
	})
}

package fold_test

import (
	"cmp"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/width"

	"deliverystat/internal/fold"
)

func TestAPatternIgnoresWhatNobodyReadsAloud(t *testing.T) {
	for _, c := range []struct {
		typed, text      string
		in, ends, equals bool
	}{
		{"1Z 999 AA1 000207", "1z999aa1000207", true, true, true},
		{"401234567890", "4012-3456-7890", true, true, true},
		{"3456 78", "4012-3456-7890", true, false, false},
		{"7890", "4012-3456-7890.", true, true, false},
		{"890", "4012-3456-7890", true, false, false},
		{"4012\u20133456", "4012\u00a03456", true, true, true},
		{"#ord.55", "ORD_55", true, true, true},
		{"\uff14\uff10\uff0d\uff41", "40A", true, true, true},
		{"\u200eD-1\ufeff", "D\u00ad1", true, true, true},
		{"josé", "JOSÉ-", true, true, true},
		{"배송 7", "새벽배송-71", true, false, false},
		{"배송 71", "새벽배송-71", true, true, false},
		{"송 71", "새벽배송-71", true, false, false},
		{"a+1", "a1", false, false, false},
		{"4012 3457", "4012-3456-7890", false, false, false},
		{"^", "~", false, false, false}, // they differ as letters do
		{"É", "D-e", false, false, false},
		{"d-1", "배달 D-1", true, false, false},
		{"D-99", "D-9", false, false, false},
		{"-", "D1", false, false, false},
		{"-", "-", false, false, false},
	} {
		p, whole := fold.NewPattern(c.typed, false), fold.NewPattern(c.typed, true)
		require.Equal(t, c.in, p.In([]byte(c.text)), "%q in %q", c.typed, c.text)
		require.Equal(t, c.ends, fold.Ends(p, c.text), "%q ends %q", c.typed, c.text)
		require.Equal(t, []bool{c.equals, c.equals}, []bool{whole.In([]byte(c.text)), fold.Ends(whole, c.text)}, "%q equals %q", c.typed, c.text)
	}
}

func TestAPatternIsFoundAtEveryOffset(t *testing.T) {
	for before := range 20 {
		for after := range 10 {
			around := func(text string) []byte {
				return []byte(strings.Repeat("a", before) + text + strings.Repeat("`", after))
			}
			for _, text := range []string{"A-7", "a7", "a\u20137"} {
				require.True(t, fold.NewPattern("A7", false).In(around(text)), "%s", around(text))
			}
			require.False(t, fold.NewPattern("A7", false).In(around("A+7")), "%s", around("A+7"))
		}
	}
}

func FuzzPattern(f *testing.F) {
	f.Add("1z 9", "-1Z-9")
	f.Add("k", "\u212a")
	f.Add("aé", "a É")
	naive := func(text string) string {
		return strings.Map(func(r rune) rune {
			r = cmp.Or(width.LookupRune(r).Folded(), r)
			invisible := unicode.In(r, unicode.Cc, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
			if unicode.IsSpace(r) || unicode.IsPunct(r) || unicode.Is(unicode.Dash, r) || invisible {
				return -1
			}
			return unicode.ToLower(unicode.ToUpper(r))
		}, text)
	}
	f.Fuzz(func(t *testing.T, typed, text string) {
		p := fold.NewPattern(typed, false)
		in, ends := p.In([]byte(text)), fold.Ends(p, text)
		if typed, text := naive(typed), naive(text); !strings.ContainsRune(typed+text, utf8.RuneError) {
			require.Equal(t, typed != "" && strings.Contains(text, typed), in)
			require.Equal(t, typed != "" && (text == typed || utf8.RuneCountInString(typed) >= 4 && strings.HasSuffix(text, typed)), ends)
		}
	})
}

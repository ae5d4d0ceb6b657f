package jsonvalue

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

// FuzzIndex requires the same results with an Index as without.
func FuzzIndex(f *testing.F) {
	for _, seed := range []string{
		``, ` {} `, `{"a":1,"a":{"b":[{"c":null}],"":"é\n\u00e9"},"t":true,"f":false,"n":-1.5e3}`, `{"\u0061":{"b":1},"a":{"c":2}}`, `[1,]`, `{"a":1,}`,
		`{"a" 1}`, `{"a":01}`, `{"a":"\x"}`, `{"a":"\u12g4"}`, "{\"a\":\"\xff\"}", "{\"a\":\"12345678\t\"}", `{"a":tru}`, `{} {}`, `"a`, `{"a":"\`,
		strings.Repeat(`{"a":`, 100) + `1` + strings.Repeat(`}`, 100), strings.Repeat(`[`, 1001) + strings.Repeat(`]`, 1001),
		`{` + strings.Repeat(`"a":1,`, maxIndexedMembers) + `"b":2}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		x := NewIndex()
		defer x.Release()
		x.Add(`{"a":{"b":1},"":2,"t":`) // what a failed text leaves must not be found
		problem := Validate(text)
		require.Equal(t, problem, x.Validate(text))
		if problem == "" {
			requireSameMembers(t, x, gjson.Parse(text))
		}
	})
}

func requireSameMembers(t *testing.T, x *Index, object gjson.Result) {
	type pair struct {
		key   string
		value Value
	}
	if !object.IsObject() {
		return
	}
	members := func(x *Index) (all []pair) {
		x.ForEach(object, func(key string, value gjson.Result) { all = append(all, pair{key, Of(value)}) })
		return all
	}
	var without *Index
	want := members(without)
	require.Equal(t, want, members(x))
	seen := map[string]bool{}
	for _, m := range want {
		if !seen[m.key] {
			seen[m.key] = true
			require.False(t, x.Lacks(object, "other", m.key))
			require.Equal(t, Of(without.Member(object, m.key)), Of(x.Member(object, m.key)))
			if o := x.Object(object.Raw); o.Indexed() {
				v, _ := x.Get(o, m.key)
				require.Equal(t, Of(without.Member(object, m.key)), v)
			}
			requireSameMembers(t, x, x.Member(object, m.key))
		}
	}
}

// Otherwise the fuzz test would compare the fallback with itself.
func TestOrdinaryJSONIsIndexed(t *testing.T) {
	x := NewIndex()
	defer x.Release()
	text := ` { "a" : {"b":"말 \"quoted\" \u00e9","c":[1,{"d":null}]}, "e":-0.5E+2 } `
	require.True(t, x.Add(text))
	require.NotNil(t, x.find(x.Member(gjson.Parse(text), "a")))
	require.True(t, x.Lacks(gjson.Parse(text), "b", "z"))
}

func FuzzSkipPrintable(f *testing.F) {
	for _, seed := range []string{"", "short", "exactly8", "a little longer ~", "12345678\x7f", "\x1f2345678", "12345678é", "123456789012345\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, s string) {
		printable := len(s) - len(strings.TrimLeftFunc(s, func(r rune) bool { return r >= ' ' && r <= '~' }))
		n := SkipPrintable(s)
		require.LessOrEqual(t, n, printable)
		require.Greater(t, n, printable-8)
	})
}

func TestNeedsNoEscapesFindsAnyByteAtAnyOffset(t *testing.T) {
	for length := 1; length <= 25; length++ {
		for at := range length {
			for c := range 256 {
				s := []byte(strings.Repeat("#", length))
				s[at] = byte(c)
				if want := c >= ' ' && c <= '~' && !strings.ContainsRune(`"\<>&`, rune(c)); NeedsNoEscapes(string(s)) != want {
					t.Fatalf("%q: want %v", s, want)
				}
			}
		}
	}
}

func TestIndexValidatesAnyByteAtAnyOffset(t *testing.T) {
	const text = `{"a long name":"a longer 값 \n of text","n":{"k":[1,"s"]},"e":"é"}`
	for at := range len(text) {
		for c := range 256 {
			changed := text[:at] + string([]byte{byte(c)}) + text[at+1:]
			for _, s := range []string{changed, changed[:at+1]} {
				x := NewIndex()
				if want := Validate(s) == ""; x.Add(s) != want {
					t.Fatalf("%q: want %v", s, want)
				}
				x.Release()
			}
		}
	}
}

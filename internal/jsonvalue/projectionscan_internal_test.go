package jsonvalue

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A document that does not match is parsed with the same result, so no test of Scan would notice a lost fast path.
func TestALayoutMatchesDocumentsThatDifferOnlyInValues(t *testing.T) {
	var s ProjectionScanner
	id := s.Root.Add("a").Add("id")
	require.True(t, s.Scan(`{"n":1, "a":{"id":"D-1","to":{"x":"y"}},"items":[]}`))

	for text, want := range map[string]string{
		`{"n":2, "a":{"id":"D-2","to":{"x":"z"}},"items":[]}`:                "D-2",
		`{"n":-1.5, "a":{"id":"D-300","to":{"x":null}},"items":[{"a":1},2]}`: "D-300",
		`{"n":{}, "a":{"id":"서울\"","to":{"x":""}},"items":null}`:             `서울"`,
	} {
		require.True(t, s.match(text), text)
		require.Equal(t, want, id.Value.Text)
	}
	for _, text := range []string{
		`{"n":1, "b":{"id":"D-1","to":{"x":"y"}},"items":[]}`,
		`{"n":1, "a":{"id":"D-1","to":{"x":"y"}},"items":[],"op":"d"}`,
		`{"n":1, "a":{"id":"D-1","to":{"x":"y"}},"items":[}`,
		`{"n":1, "a":{"id":`,
	} {
		require.False(t, s.match(text), text)
	}
}

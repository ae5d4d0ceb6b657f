package samples_test

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
)

func TestATypedLineWaitsForNoOther(t *testing.T) {
	keyboard := strings.NewReader("") // a read beyond the typed text would end the input
	reader := samples.NewReader(keyboard)
	var headers [][]string
	reader.Typed = func(_ samples.Place, columns []string) { headers = append(headers, columns) }
	for _, c := range []struct{ typed, value, place string }{
		{"hi\n", "hi", "line 1"},
		{`{"a":1` + "\n", `{"a":1`, "line 2"},
		{"\n" + `{"a":2}` + "\r\n", `{"a":2}`, "line 4"},
		{"{\n \"a\": 3\n}\n", "{\n \"a\": 3\n}", "line 5"},
		{"hello, you\nid;status\nA;new\n", `{"id":"A","status":"new"}`, "line 10"},
		{"B;\"sent\n", `{"id":"B","status":"sent"}`, "line 11"},
		{`{"a":4}` + "\n", `{"a":4}`, "line 12"},
	} {
		keyboard.Reset(c.typed)
		var record samples.Record

		require.NoError(t, reader.Read(&record), c.typed)

		require.Equal(t, c.value, string(record.Value))
		require.Equal(t, c.place, record.Place.String())
	}
	require.Equal(t, [][]string{{"hello", "you"}, {"id", "status"}}, headers)
}

// No typed text affects an event after a blank line.
func FuzzTyped(f *testing.F) {
	f.Add("x\nid,status\n1,\"a\n{\n}\n[{},\n")
	f.Fuzz(func(t *testing.T, text string) {
		const last = `{"last":true}`
		reader := samples.NewReader(strings.NewReader(text + "\n\n" + last))
		reader.Typed = func(samples.Place, []string) {}
		var record samples.Record
		var value string
		for reader.Read(&record) == nil {
			value = string(record.Value)
		}
		require.ErrorIs(t, reader.Read(&record), io.EOF)
		require.JSONEq(t, last, value)
	})
}

package changeevent_test

import (
	"encoding/json"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/changeevent"
)

func FuzzAnyBaseNameOfABinlogIsParsed(f *testing.F) {
	for _, name := range []string{"binlog", "db1.prod-bin", "", "a.1", `{"lsn":"1:2","id":"pos:3;row"}`} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		arbitrary := changeevent.ParseLogPosition(name)
		arbitrary.Sequence() // must not panic
		if !utf8.ValidString(name) {
			return
		}
		source, err := json.Marshal(map[string]any{"file": name + ".000003", "pos": 100, "row": 2})
		require.NoError(t, err)
		p := changeevent.ParseLogPosition(string(source))
		got, ok := p.Binlog()
		require.True(t, ok)
		require.Equal(t, changeevent.Binlog{Name: name, File: 3, Pos: 100, Row: 2}, got)
	})
}

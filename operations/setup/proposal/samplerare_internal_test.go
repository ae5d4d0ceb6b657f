package proposal

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func scanned(text []byte) (paths []uint64, values []string) {
	scanJSON(text, 1, func(path uint64, value []byte) {
		paths = append(paths, path)
		values = append(values, string(bytes.TrimSpace(value)))
	})
	return paths, values
}

const nestedJSON = `{"a":"x\",:","b":[{"a":1.5},{"a":null}],"c":"{\"a\":true}"}`

func TestScanJSONTellsFieldsApart(t *testing.T) {
	paths, values := scanned([]byte(nestedJSON))

	require.Equal(t, []string{`"x\",:"`, "1.5", "null", "true", `"{\"a\":true}"`}, values)
	require.Equal(t, paths[1], paths[2])
	require.NotContains(t, paths[1:], paths[0])
}

func FuzzScanJSON(f *testing.F) {
	f.Add([]byte(nestedJSON))
	f.Add([]byte(`}]:"{\`))
	f.Fuzz(func(t *testing.T, text []byte) {
		paths, values := scanned(text)
		var indented bytes.Buffer
		if json.Indent(&indented, text, "", " ") == nil {
			otherPaths, otherValues := scanned(indented.Bytes())
			require.Equal(t, paths, otherPaths)
			require.Equal(t, values, otherValues)
		}
	})
}

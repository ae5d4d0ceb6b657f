package correct

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func FuzzReadIDs(f *testing.F) {
	for _, text := range []string{"a\r\nb", "\xff\xfea\x00\n\x00", "\"a\"\"b\"\n\n", "1.2E+12"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		ids, _ := readIDs(strings.NewReader(text), "")
		for _, id := range ids {
			require.True(t, model.ValidID(id), "%q", id)
		}
	})
}

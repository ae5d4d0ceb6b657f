package reload_test

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/reload"
)

func TestAFileIsParsedOnceAndWarningsAreRateLimited(t *testing.T) {
	path := filepath.Join(t.TempDir(), "number")
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		write := func(content string) { require.NoError(t, os.WriteFile(path, []byte(content), 0o600)) }
		requireState := func(v *reload.Value[int], want, warnings int) {
			t.Helper()
			require.Equal(t, []int{want, want}, []int{v.Get(), v.Get()})
			require.Equal(t, warnings, strings.Count(log.String(), "level=WARN"))
		}
		parsed := 0
		write("1")
		v, err := reload.New(reload.EachUse, slog.New(slog.NewTextHandler(&log, nil)), func(contents [][]byte) (int, error) {
			parsed++
			return strconv.Atoi(string(contents[0]))
		}, path)
		require.NoError(t, err)
		requireState(v, 1, 0)
		write("2")
		requireState(v, 2, 0)
		require.Equal(t, 2, parsed)

		write("x")
		requireState(v, 2, 1)
		<-time.After(5 * time.Second)
		requireState(v, 2, 2)
		write("3")
		requireState(v, 3, 2)
		write("x")
		requireState(v, 3, 3)
	})
}

package process_test

import (
	"bytes"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/process"
	"deliverystat/internal/testtier"
)

func TestThePeakRSSIsThatOfTheChildAlone(t *testing.T) {
	testtier.Slow(t)
	ballast := bytes.Repeat([]byte{1}, 128<<20)
	p, err := process.Start(filepath.Join(t.TempDir(), "log"), nil, "sleep", "1")
	require.NoError(t, err)

	peak, err := p.AwaitPeakRSS(t.Context())

	require.NoError(t, err)
	require.Positive(t, peak)
	require.Less(t, peak, int64(32<<20))
	runtime.KeepAlive(ballast)
}

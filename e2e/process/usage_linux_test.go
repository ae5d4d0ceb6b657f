package process_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/process"
)

func TestCompilerCPUIsThatOfThreadsWithTheNameOfACompiler(t *testing.T) {
	// Linux names the first thread after the executed file.
	busy := func(thread string) *process.Process {
		shell := filepath.Join(t.TempDir(), thread)
		require.NoError(t, os.Symlink("/bin/sh", shell))
		p, err := process.Start(shell+".log", nil, shell, "-c", "while :; do :; done")
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, p.Kill()) })
		require.Eventually(t, func() bool {
			used, err := p.Usage()
			return err == nil && used.CPU >= 100*time.Millisecond
		}, time.Minute, time.Millisecond)
		return p
	}

	compiled, err := busy("C2 CompilerThread0").CompilerCPU()
	require.NoError(t, err)
	require.GreaterOrEqual(t, compiled, 50*time.Millisecond) // Linux rounds the times of a thread separately

	compiled, err = busy("GC Thread#0").CompilerCPU()
	require.NoError(t, err)
	require.Zero(t, compiled)
}

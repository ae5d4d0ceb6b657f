//go:build e2e

package upgrade_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/replica"
)

// latestRelease is the revision of release 0.10.0, as PREVIOUS in the Makefile.
const latestRelease = "eb8c7ad2"

// releasedBinary returns the binary of the latest release. A missing binary fails the test, because a skip could go unnoticed.
func releasedBinary(t *testing.T) replica.Binary {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../../bin", latestRelease))
	require.NoError(t, err)
	require.FileExists(t, path, "build it with: make bin/%s", latestRelease)
	return replica.Binary(path)
}

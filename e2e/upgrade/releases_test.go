//go:build e2e

package upgrade_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/replica"
)

const (
	// latestRelease is the revision of release 0.12.0, as PREVIOUS in the Makefile. e2e/ci.txt names it too.
	latestRelease = "1cd76950"

	// releaseBeforeArrivals is the revision of release 0.11.0, as in OLDER of the Makefile. It is the last one that
	// judges a promise at the closing, gives a forwarded copy a new key, and lets a new table have quoted keys.
	releaseBeforeArrivals = "b42f58a9"

	// olderRelease is the revision of release 0.10.0, as in OLDER of the Makefile. It is the last one that runs a table
	// without endings, and that has neither forwarding, failed attempts nor a list of notes.
	olderRelease = "eb8c7ad2"
)

// releasedBinary returns the binary of the latest release.
func releasedBinary(t *testing.T) replica.Binary {
	t.Helper()
	return binaryOf(t, latestRelease)
}

// binaryOf returns the binary of a release. A missing binary fails the test, because a skip could go unnoticed.
func binaryOf(t *testing.T, release string) replica.Binary {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../../bin", release))
	require.NoError(t, err)
	require.FileExists(t, path, "build it with: make bin/%s", release)
	return replica.Binary(path)
}

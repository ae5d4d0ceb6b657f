//go:build e2e

package upgrade_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/replica"
)

// The releases, by their revisions.
const (
	release010  = "0b679f4"
	release020  = "02ee008"
	release030  = "3375c1c"
	release040  = "5e38299"
	release050  = "63e04dbb"
	release060  = "302ac640"
	release070  = "55f95daa"
	release080  = "61c17bc6"
	release090  = "262f2090"
	release0100 = "eb8c7ad2"
)

// allReleases begins with the oldest release.
var allReleases = []string{
	release010, release020, release030, release040, release050, release060, release070, release080, release090,
	release0100,
}

// A release that is missing from allReleases would be left out of the upgrade tests.
func TestEachCapturedReleaseIsListed(t *testing.T) {
	captures, err := os.ReadDir(released)
	require.NoError(t, err)
	require.NotEmpty(t, captures)
	for _, capture := range captures {
		require.Contains(t, allReleases, capture.Name())
	}
}

// releasesSince returns a release and all later ones.
func releasesSince(first string) []string {
	return slices.Clone(allReleases[slices.Index(allReleases, first):])
}

// forReleasesSince runs a parallel subtest for a release and for each later one.
func forReleasesSince(t *testing.T, first string, test func(t *testing.T, release string)) {
	t.Helper()
	for _, release := range releasesSince(first) {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			test(t, release)
		})
	}
}

// binaryOf returns the binary of a release. A missing binary fails the test, because a skip could go unnoticed.
func binaryOf(t *testing.T, release string) replica.Binary {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../../bin", release))
	require.NoError(t, err)
	require.FileExists(t, path, "build it with: make bin/%s", release)
	return replica.Binary(path)
}

package clitest

import (
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// advisedFlag matches a flag that reconcile advises if the export is right.
var advisedFlag = regexp.MustCompile(`, add (--remove-missing|--override=[a-z-]+)\n`)

// FollowRepair runs reconcile with a right export until it succeeds. It adds the flag that each run advises last, and
// returns those flags.
func (s *Served) FollowRepair(t *testing.T, export string, flags ...string) (added []string) {
	t.Helper()
	for {
		got := s.Reconcile(t, export, slices.Concat(flags, added)...)
		if got.Code == 0 {
			return added
		}
		output := got.Stdout + got.Stderr
		advised := advisedFlag.FindAllStringSubmatch(output, -1)
		require.NotEmpty(t, advised, output)
		flag := advised[len(advised)-1][1]
		require.NotContains(t, added, flag, output)
		added = append(added, flag)
	}
}

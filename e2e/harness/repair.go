package harness

import (
	"regexp"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/replica"
)

// advisedFlag matches a flag that reconcile advises if the export is right.
var advisedFlag = regexp.MustCompile(`, add (--remove-missing|--override=[a-z-]+)\n`)

// FollowRepair runs reconcile with a right export until it succeeds. It adds the flag that each run advises last.
func (d *Deployment) FollowRepair(command []string) replica.Result {
	d.T.Helper()
	var added []string
	for {
		result := d.Run(command, added...)
		if result.ExitCode == 0 {
			return result
		}
		output := result.Stdout + result.Stderr
		advised := advisedFlag.FindAllStringSubmatch(output, -1)
		require.NotEmpty(d.T, advised, output)
		flag := advised[len(advised)-1][1]
		require.NotContains(d.T, added, flag, output)
		added = append(added, flag)
	}
}

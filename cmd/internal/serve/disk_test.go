package serve_test

import (
	"math"
	"os/exec"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
)

// The gauges need no broker, because a full disk may be why a replica does not become ready.
func TestTheDiskGaugesAgreeWithDf(t *testing.T) {
	dir, admin := t.TempDir(), clitest.FreeAddress(t)
	clitest.Background(t, "serve", "--kafka-brokers="+clitest.FreeAddress(t), "--state-dir="+dir, "--instance-id=one",
		"--http-address="+clitest.FreeAddress(t), "--admin-address="+admin)
	number := func(text string) float64 {
		n, err := strconv.ParseFloat(text, 64)
		require.NoError(t, err)
		return n
	}

	// Other programs write to the disk between the two readings.
	clitest.Eventually(t, "the gauges have the figures of df", func() (string, bool) {
		_, metrics := clitest.Get(t, "http://"+admin+"/metrics")
		df, err := exec.CommandContext(t.Context(), "df", "-Pk", dir).Output()
		require.NoError(t, err)
		want := regexp.MustCompile(`(\d+) +\d+ +(\d+) +\d+%`).FindStringSubmatch(string(df))
		require.NotNil(t, want, "%s", df)
		got := regexp.MustCompile(`deliverystat_disk_available_bytes\{instance_id="one"\} (\S+)\n(?:#.*\n)*deliverystat_disk_size_bytes\{instance_id="one"\} (\S+)`).
			FindStringSubmatch(metrics)
		if got == nil {
			return metrics, false
		}
		near := func(bytes, kibibytes string) bool { return math.Abs(number(bytes)-number(kibibytes)*1024) < 16<<20 }
		return got[0] + "\n" + string(df), near(got[2], want[1]) && near(got[1], want[2])
	})
}

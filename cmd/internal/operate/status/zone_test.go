package status_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestAllTextReportsOfADeploymentPrintTimesInItsZone(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	events := append(twoLive(), clitest.Event("D-3", "DELIVERED", time.Minute), clitest.Event("D-4", "CREATED", -time.Hour))
	d, _ := install(t, events, "time-zone: Asia/Seoul")
	d.awaitLive(2)
	d.export(clitest.ExportRow("D-1", "CREATED", 5*time.Minute))
	anyTime := regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d[:.\d]*(Z|[+-][\d:]+| \w+)?`)
	quoted := regexp.MustCompile(`"(\\.|[^"\\])*"|run: .*`)

	for _, command := range []string{
		"counts", "explain D-3", "explain D-4", "rules set stuck-after CREATED=1h --until=2h", "rules get --changes",
		"dead-letters list", "reconcile export.csv --as-of=now --partial",
	} {
		got := clitest.InvokeWith(t, []string{"TZ=Europe/Berlin"}, d.arguments("deliverystat "+command+" "+d.config())...)
		times := anyTime.FindAllString(quoted.ReplaceAllString(got.Stdout, ""), -1)
		require.NotEmpty(t, times, "%s: %s%s", command, got.Stdout, got.Stderr)
		for _, at := range times {
			require.Regexp(t, ` KST$`, at, "%s:\n%s", command, got.Stdout)
		}
	}
	require.Regexp(t, `"closed_at":"[^"]+Z"`, d.invoke("explain", "D-3", "--output=json").Stdout)
}

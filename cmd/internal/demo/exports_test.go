package demo_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// awaitAllIsWell runs status with the variables that a demo has printed, and returns its output.
func awaitAllIsWell(t *testing.T, out *clitest.Buffer) (report string) {
	awaitOutput(t, out, "/metrics\n")
	var env []string
	for _, assignment := range regexp.MustCompile(`DELIVERYSTAT_\w+=('[^']*'|\S+)`).FindAllString(out.String(), -1) {
		env = append(env, strings.ReplaceAll(assignment, "'", ""))
	}
	clitest.Eventually(t, "status is content", func() (string, bool) {
		got := clitest.InvokeWith(t, env, "status")
		report = got.Stdout
		return got.Stdout + got.Stderr, got.Code == 0
	})
	return report
}

func TestStatusIsContentWithTheExportedSettings(t *testing.T) {
	testtier.Slow(t)
	t.Chdir(t.TempDir())
	clitest.WriteFile(t, "my profile.yaml", "name: mine\nlifecycle: [{name: OPEN}, {name: DONE, terminal: true}]\n")
	clitest.WriteFile(t, "events.jsonl", clitest.Event("a", "OPEN", time.Minute).Value)
	clitest.WriteFile(t, "own.csv", "parcel_id,state\n1,packed\n1,shipped\n")
	for name, flags := range map[string][]string{
		"simulated":  nil,
		"a proposal": {"--events=own.csv"},
		"a file":     {"--events=events.jsonl", "--profile=my profile.yaml", "--topic-prefix=x.", "--allowed-lateness=2h"},
	} {
		t.Run(name, func(t *testing.T) {
			out, _ := clitest.Background(t, onAnyPorts(flags...)...)
			awaitOutput(t, out, "is ready")
			t.Chdir(t.TempDir())

			require.Regexp(t, `Notifications +on`, awaitAllIsWell(t, out))
		})
	}
}

func TestAThresholdThatCannotBeReachedIsOnlyMentioned(t *testing.T) {
	testtier.Slow(t)
	t.Chdir(t.TempDir())
	clitest.WriteFile(t, "events.jsonl", clitest.Event("a", "CREATED", time.Minute).Value)
	const note = "the stuck threshold of PICKED_UP is not below --abandon-after"

	out, _ := clitest.Background(t, onAnyPorts("--events=events.jsonl", "--stuck-after=CREATED=2d,PICKED_UP=3d", "--abandon-after=3d")...)

	require.Contains(t, awaitAllIsWell(t, out), note)
	require.Contains(t, out.String(), note)
}

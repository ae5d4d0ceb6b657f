package main

import (
	"context"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/cmd/internal/cli"
	"deliverystat/cmd/internal/command"
	"deliverystat/e2e/guide"
	"deliverystat/internal/testtier"
)

const (
	tourPage    = "../../docs/start/tour.md"
	tourProgram = "go run ./cmd/deliverystat"
)

// The steps of docs/start/tour.md run as printed, except that the test binary replaces "go run" and
// the ports are free ones. A step is events for the demo's standard input, a shell command with its
// output, or further output of the example webhook, which keeps running.
func TestTourRunsAsPrinted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	self, err := os.Executable()
	require.NoError(t, err)
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	localize := strings.NewReplacer(tourProgram, `"$PROGRAM"`, "127.0.0.1:8080", httpAddress, "127.0.0.1:8081", admin)
	steps, err := guide.Examples(tourPage, "step")
	require.NoError(t, err)
	events, export := startTourDemo(t, "--http-address="+httpAddress, "--admin-address="+admin)

	commands := 0
	var webhook *webhookRun
	for _, step := range steps {
		if strings.HasPrefix(step, "{") {
			_, err := io.WriteString(events, step)
			require.NoError(t, err)
			continue
		}
		session, isCommand := strings.CutPrefix(step, "$ ")
		if !isCommand {
			webhook.await(step)
			continue
		}
		commands++
		command, printed, _ := strings.Cut(session, "\n")
		if strings.HasPrefix(command, webhookProgram) {
			webhook = startWebhook(t, exec.CommandContext(t.Context(), "sh", "-c", export+"\n"+buildWebhook(t, command)))
			webhook.await(printed)
			continue
		}
		clitest.Eventually(t, command+" prints\n"+printed, func() (string, bool) {
			shell := exec.CommandContext(t.Context(), "sh", "-c", export+"\n"+localize.Replace(command))
			shell.Env = []string{"PATH=" + os.Getenv("PATH"), "PROGRAM=" + self, asProgram + "=1"}
			got, err := shell.CombinedOutput()
			return string(got), err == nil && guide.Shows(printed, string(got))
		})
	}
	require.Positive(t, commands)
}

// startTourDemo runs the tour's first command until the test ends. It returns the demo's
// standard input, and the export command that the demo prints.
func startTourDemo(t *testing.T, flags ...string) (events io.Writer, export string) {
	t.Helper()
	blocks, err := guide.Examples(tourPage, "demo")
	require.NoError(t, err)
	args, found := strings.CutPrefix(blocks[0], tourProgram)
	require.True(t, found, blocks[0])
	stdin, keyboard, err := os.Pipe()
	require.NoError(t, err)
	ctx, interrupt := context.WithCancel(t.Context())
	var out clitest.Buffer
	code := make(chan int, 1)
	go func() {
		code <- cli.Run(ctx, command.Process{Args: append(strings.Fields(args), flags...), Stdin: stdin, Stdout: &out, Stderr: &out})
	}()
	t.Cleanup(func() {
		interrupt() // Ctrl-C, while the demo waits for input
		require.Equal(t, 0, <-code, out.String())
		require.NoError(t, keyboard.Close())
		require.NoError(t, stdin.Close())
	})
	exportCommand := regexp.MustCompile(`export DELIVERYSTAT_KAFKA_BROKERS=[^#]+`)
	clitest.Eventually(t, "the demo is ready", func() (string, bool) {
		export = exportCommand.FindString(out.String())
		return out.String(), export != ""
	})
	return keyboard, export
}

// The functions and the dashboard panel that the tour names exist.
func TestTourNamesExistingCode(t *testing.T) {
	read := func(path string) string {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		return string(text)
	}
	page := read(tourPage)
	code := read("../../processors/latestdelivery.go") + read("../../processors/countperstatus.go") + read("../../counting/order.go")
	functions := regexp.MustCompile("`([A-Z]?[a-z]+[A-Z]\\w+)`").FindAllStringSubmatch(page, -1)
	require.NotEmpty(t, functions)
	for _, function := range functions {
		require.Regexp(t, `(?m)^func (\(.*\) )?`+function[1]+`\(`, code)
	}
	panel := regexp.MustCompile(`the panel \*(.+?)\*`).FindStringSubmatch(page)
	require.NotNil(t, panel)
	require.Contains(t, read("../../deploy/grafana/deliverystat.json"), `"title": "`+panel[1]+`"`)
}

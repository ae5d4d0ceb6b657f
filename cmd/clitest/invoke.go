package clitest

import (
	"bytes"
	"context"
	"io"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/cli"
	"deliverystat/cmd/internal/command"
	"deliverystat/internal/terminal"
	"deliverystat/internal/terminal/terminaltest"
)

// Outcome is what an invocation left.
type Outcome struct {
	Code           int
	Stdout, Stderr string
}

// Lines are what was printed to stderr.
func (o Outcome) Lines() []string {
	if o.Stderr == "" {
		return nil
	}
	return strings.Split(strings.TrimSuffix(o.Stderr, "\n"), "\n")
}

// Invoke runs a command to its end.
func Invoke(t *testing.T, args ...string) Outcome {
	t.Helper()
	return InvokeWith(t, nil, args...)
}

// InvokeWith is Invoke with environment variables.
func InvokeWith(t *testing.T, env []string, args ...string) Outcome {
	t.Helper()
	var stdout, stderr Buffer
	code := cli.Run(t.Context(), command.Process{Args: args, Env: env, Stdin: strings.NewReader(""), Stdout: &stdout, Stderr: &stderr})
	return Outcome{code, stdout.String(), stderr.String()}
}

// InvokeInTerminal runs a command in a terminal of 120 columns. Stdout of the outcome has what stays on the screen,
// from both streams.
func InvokeInTerminal(t *testing.T, env []string, args ...string) (got Outcome) {
	t.Helper()
	written := terminaltest.Capture(t, 120, func(tty *os.File) {
		got.Code = cli.Run(t.Context(), command.Process{Args: args, Env: env, Stdin: strings.NewReader(""), Stdout: tty, Stderr: tty})
	})
	got.Stdout = regexp.MustCompile(`(?m)^.*\r\x1b\[K`).ReplaceAllString(written, "") // the progress
	for line := range strings.Lines(got.Stdout) {
		if !strings.HasPrefix(line, "    run: ") && !strings.HasPrefix(line, "deliverystat: ") { // commands and errors never wrap
			require.LessOrEqual(t, terminal.Width(strings.TrimSuffix(line, "\n")), 120, got.Stdout)
		}
	}
	return got
}

// Background runs a command until stop is called, which returns what it left.
func Background(t *testing.T, args ...string) (out *Buffer, stop func() Outcome) {
	t.Helper()
	out, _, stop = Logged(t, args...)
	return out, stop
}

// Logged is Background for tests that read the log too.
func Logged(t *testing.T, args ...string) (out, log *Buffer, stop func() Outcome) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var stdout, stderr Buffer
	done := make(chan int, 1) // the command may end before anybody waits
	go func() {
		done <- cli.Run(ctx, command.Process{Args: args, Stdin: strings.NewReader(""), Stdout: &stdout, Stderr: &stderr})
	}()
	stop = sync.OnceValue(func() Outcome {
		cancel()
		return Outcome{<-done, stdout.String(), stderr.String()}
	})
	t.Cleanup(func() {
		// A command that has ended early otherwise shows only as a timeout of the test.
		if got := stop(); t.Failed() {
			t.Logf("deliverystat %s: exit code %d\n%s", strings.Join(args, " "), got.Code, got.Stderr)
		}
	})
	return &stdout, &stderr, stop
}

// Buffer is a bytes.Buffer that may be read while it is written.
type Buffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

// Write implements io.Writer.
func (b *Buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

// String returns all that has been written.
func (b *Buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

// InvokeWithInput runs a command with text on standard input.
func InvokeWithInput(t *testing.T, stdin string, args ...string) Outcome {
	t.Helper()
	return InvokeReading(t, strings.NewReader(stdin), args...)
}

// InvokeReading is Invoke with a reader as the standard input.
func InvokeReading(t *testing.T, stdin io.Reader, args ...string) Outcome {
	t.Helper()
	var stdout, stderr Buffer
	code := cli.Run(t.Context(), command.Process{Args: args, Stdin: stdin, Stdout: &stdout, Stderr: &stderr})
	return Outcome{code, stdout.String(), stderr.String()}
}

// Columns evens out the spaces of a table.
func Columns(text string) string { return regexp.MustCompile(` {2,}`).ReplaceAllString(text, "|") }

//go:build e2e

package integrations_test

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/process"
)

// userShell is one Bash process, so that jobs outlive the command that started them.
// Its PATH has deliverystat and Kafka's console producer.
type userShell struct {
	t        *testing.T
	dir      string
	input    io.Writer
	commands int
}

func startUserShell(t *testing.T, env ...string) *userShell {
	t.Helper()
	dir := t.TempDir()
	jars, err := broker.Jars(t.Context())
	require.NoError(t, err)
	const producer = "#!/bin/sh\nexec java -XX:TieredStopAtLevel=1 org.apache.kafka.tools.ConsoleProducer \"$@\"\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "kafka-console-producer.sh"), []byte(producer), 0o700))
	require.NoError(t, os.Symlink(string(harness.Binary), filepath.Join(dir, "deliverystat")))

	bash := exec.CommandContext(t.Context(), "bash")
	bash.Dir = dir
	bash.Env = append(bash.Environ(), append(env, "PATH="+dir+":"+os.Getenv("PATH"), "CLASSPATH="+jars)...)
	bash.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	bash.Cancel = func() error { return syscall.Kill(-bash.Process.Pid, syscall.SIGKILL) } // with its jobs
	input, err := bash.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, bash.Start())
	t.Cleanup(func() { _ = bash.Wait() }) // it ends by the signal
	keepLogOfFailure(t, "shell", filepath.Join(dir, "log"))
	return &userShell{t: t, dir: dir, input: input}
}

// try returns the standard output of commands, and whether the last of them succeeded.
func (s *userShell) try(commands string) (output string, ok bool) {
	s.t.Helper()
	s.commands++
	name := fmt.Sprint("command-", s.commands)
	_, err := fmt.Fprintf(s.input, "{\n%s\n} </dev/null >%s.out 2>>log; echo $? >%[2]s.code\n", commands, name)
	require.NoError(s.t, err)
	harness.Eventually(s.t, "the end of "+commands, func() (string, bool) {
		code, _ := os.ReadFile(filepath.Join(s.dir, name+".code")) // empty until the end
		ok = string(code) == "0\n"
		return "running", len(code) > 0
	})
	printed, err := os.ReadFile(filepath.Join(s.dir, name+".out"))
	require.NoError(s.t, err)
	return strings.TrimSpace(string(printed)), ok
}

func (s *userShell) run(commands string) string {
	s.t.Helper()
	output, ok := s.try(commands)
	require.True(s.t, ok, "%s\n%s", commands, output)
	return output
}

func keepLogOfFailure(t *testing.T, program, file string) {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			harness.KeepLog(t, program, file)
		}
	})
}

// onFreePorts returns the pairs for a [strings.Replacer] that moves each address to a free loopback port.
func onFreePorts(t *testing.T, addresses ...string) (pairs []string) {
	t.Helper()
	ports, err := process.FreePorts(len(addresses))
	require.NoError(t, err)
	for i, address := range addresses {
		pairs = append(pairs, address, fmt.Sprint("127.0.0.1:", ports[i]))
	}
	return pairs
}

//go:build kubernetes

package kubernetes_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/guide"
	"deliverystat/e2e/process"
)

const (
	firstDayPage   = "../../docs/start/first-day.md"
	kubernetesPage = "../../deploy/README.md"
	runbooksPage   = "../../deploy/runbooks/README.md"
)

// reader follows pages of the manual in a folder of its own.
type reader struct {
	*lab

	folder       string
	placeholders *strings.Replacer // what a reader replaces by their own addresses and passwords
	exports      string            // commands that begin each terminal
}

func newReader(l *lab, placeholders ...string) *reader {
	return &reader{lab: l, folder: l.t.TempDir(), placeholders: strings.NewReplacer(placeholders...)}
}

// example returns the marked block of a page.
func (r *reader) example(page, name string) string {
	r.t.Helper()
	blocks, err := guide.Examples(page, name)
	require.NoError(r.t, err)
	require.Len(r.t, blocks, 1)
	return r.placeholders.Replace(blocks[0])
}

// add appends text to a file of the reader.
func (r *reader) add(file, text string) {
	r.t.Helper()
	f, err := os.OpenFile(filepath.Join(r.folder, file), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	require.NoError(r.t, err)
	_, err = f.WriteString(text)
	require.NoError(r.t, err)
	require.NoError(r.t, f.Close())
}

// terminal returns the arguments of bash that run commands in the reader's folder.
func (r *reader) terminal(commands string) []string {
	return []string{"-c", fmt.Sprintf("set -euo pipefail\ncd %q\n%s%s", r.folder, r.exports, commands)}
}

// follow runs the commands of a marked block, which must succeed, and returns what they print.
func (r *reader) follow(page, name string) string {
	r.t.Helper()
	commands := r.example(page, name)
	out := r.run("bash", r.terminal(commands)...)
	r.t.Logf("$ %s%.600s", commands, out)
	return out
}

// repeat is follow for commands that a reader repeats until they succeed.
func (r *reader) repeat(page, name string) (out string) {
	r.t.Helper()
	commands := r.example(page, name)
	r.eventually(commands, func() (string, bool) {
		stdout, stderr, err := try("bash", r.terminal(commands)...)
		out = stdout
		return stdout + stderr, err == nil
	})
	r.t.Logf("$ %s%s", commands, out)
	return out
}

// start runs one command in a terminal of its own, until the test ends.
func (r *reader) start(name, command string) *process.Process {
	r.t.Helper()
	running, err := process.Start(filepath.Join(r.dir, name+".log"), nil, append([]string{"bash"}, r.terminal("exec "+command)...)...)
	require.NoError(r.t, err)
	r.t.Cleanup(func() { require.NoError(r.t, running.Kill()) })
	return running
}

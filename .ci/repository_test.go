package ci_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// repository is an empty Git repository, in which a test runs a script.
type repository struct {
	t   *testing.T
	dir string
}

func newRepository(t *testing.T) repository {
	t.Helper()
	t.Parallel()
	r := repository{t: t, dir: t.TempDir()}
	require.NoError(t, r.command("git", "init").Run())
	return r
}

func (r repository) write(name, content string) {
	r.t.Helper()
	path := filepath.Join(r.dir, name)
	require.NoError(r.t, os.MkdirAll(filepath.Dir(path), 0o750))
	require.NoError(r.t, os.WriteFile(path, []byte(content), 0o600))
}

var neededByGo = regexp.MustCompile(`^(PATH|HOME|XDG_\w+|GO\w+)=`)

// command does not inherit the settings of git or the flags of a make that runs this test.
func (r repository) command(name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(r.t.Context(), name, args...)
	cmd.Dir = r.dir
	cmd.Env = []string{"GIT_CONFIG_NOSYSTEM=1", "GIT_CONFIG_GLOBAL=/dev/null"}
	for _, variable := range os.Environ() {
		if neededByGo.MatchString(variable) {
			cmd.Env = append(cmd.Env, variable)
		}
	}
	return cmd
}

// script is [repository.command] for a script of this folder.
func (r repository) script(name string, args ...string) *exec.Cmd {
	r.t.Helper()
	path, err := filepath.Abs(name)
	require.NoError(r.t, err)
	return r.command(path, args...)
}

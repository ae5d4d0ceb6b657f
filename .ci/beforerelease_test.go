package ci_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// standIns are targets that record that they ran. Files in the ignored folder state control them.
const standIns = `
good other:
	@echo $@ >>state/ran
bad:
	@echo $@ >>state/ran; echo the reason; test -e state/fixed
killed:
	@echo $@ >>state/ran; test -e state/fixed || kill -KILL $$(cat state/pid)
edits:
	@echo $@ >>state/ran; echo changed >>source
`

// repository is a git repository with the stand-in targets and one commit.
type repository struct {
	t   *testing.T
	dir string
}

func newRepository(t *testing.T) repository {
	t.Helper()
	t.Parallel()
	r := repository{t, t.TempDir()}
	require.NoError(t, os.Mkdir(filepath.Join(r.dir, "state"), 0o750))
	r.write("Makefile", standIns)
	r.write(".gitignore", "/state/\n/e2e/.cache/\n")
	r.write("source", "first")
	r.git("init")
	r.commit()
	return r
}

func (r repository) write(name, content string) {
	r.t.Helper()
	path := filepath.Join(r.dir, name)
	require.NoError(r.t, os.MkdirAll(filepath.Dir(path), 0o750))
	require.NoError(r.t, os.WriteFile(path, []byte(content), 0o600))
}

func (r repository) read(name string) string {
	r.t.Helper()
	content, err := os.ReadFile(filepath.Join(r.dir, name))
	require.NoError(r.t, err)
	return string(content)
}

// command does not inherit the settings of git or the flags of a make that runs this test.
func (r repository) command(name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(r.t.Context(), name, args...)
	cmd.Dir, cmd.Env = r.dir, []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1"}
	return cmd
}

func (r repository) git(args ...string) string {
	r.t.Helper()
	out, err := r.command("git", args...).CombinedOutput()
	require.NoError(r.t, err, "%s", out)
	return strings.TrimSpace(string(out))
}

func (r repository) commit() {
	r.t.Helper()
	r.git("add", ".")
	r.git("-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--message=change")
}

// run is what one invocation did.
type run struct {
	code    int
	ran     string // the targets
	summary string // each target with the first word of its result
}

var summaryLine = regexp.MustCompile(`(?m)^(\w+) +(\w+).* after \d+ s`)

func (r repository) beforeRelease(targets ...string) run {
	r.t.Helper()
	script, err := filepath.Abs("before-release")
	require.NoError(r.t, err)
	r.write("state/ran", "")
	cmd := r.command("sh", append([]string{"-c", `echo $$ >state/pid; exec "$@"`, "sh", script}, targets...)...)
	out, _ := cmd.Output() // the exit code is returned
	var summary []string
	for _, line := range summaryLine.FindAllStringSubmatch(string(out), -1) {
		summary = append(summary, line[1]+" "+line[2])
	}
	return run{cmd.ProcessState.ExitCode(), strings.Join(strings.Fields(r.read("state/ran")), " "), strings.Join(summary, ", ")}
}

func TestBeforeReleaseContinuesAfterAFailureAndRepeatsOnlyThat(t *testing.T) {
	r := newRepository(t)

	require.Equal(t, run{1, "good bad other", "good passed, bad FAILED, other passed"}, r.beforeRelease("good", "bad", "other"))
	require.Contains(t, r.read("e2e/.cache/before-release/"+r.git("rev-parse", "HEAD")+"/bad.log"), "the reason")
	r.write("state/fixed", "")
	require.Equal(t, run{0, "bad", "good passed, bad passed, other passed"}, r.beforeRelease("good", "bad", "other"))
	require.Equal(t, run{0, "", "good passed, bad passed, other passed"}, r.beforeRelease("good", "bad", "other"))
}

func TestBeforeReleaseResumesAfterAKill(t *testing.T) {
	r := newRepository(t)

	require.Equal(t, run{-1, "good killed", ""}, r.beforeRelease("good", "killed", "other"))
	r.write("state/fixed", "")
	require.Equal(t, run{0, "killed other", "good passed, killed passed, other passed"}, r.beforeRelease("good", "killed", "other"))
}

func TestAResultCountsOnlyForTheCommitThatWasTested(t *testing.T) {
	r := newRepository(t)
	passed := run{0, "good", "good passed"}
	for _, file := range []string{"source", "untracked"} {
		r.write(file, "second")
		require.Equal(t, passed, r.beforeRelease("good"), file)
		require.Equal(t, passed, r.beforeRelease("good"), "nothing is remembered of a changed tree")
		r.git("stash", "--include-untracked")
	}
	require.Equal(t, passed, r.beforeRelease("good"), "the commit itself was not tested yet")
	r.write("source", "third")
	require.Equal(t, passed, r.beforeRelease("good"), "the commit's result does not hold for a changed tree")
	r.commit()
	require.Equal(t, passed, r.beforeRelease("good"), "nor for the next commit")
}

func TestAChangeDuringBeforeReleaseInvalidatesWhatFollows(t *testing.T) {
	r := newRepository(t)

	require.Equal(t, run{1, "good edits other", "good passed, edits INVALID, other INVALID"}, r.beforeRelease("good", "edits", "other"))
	r.git("checkout", "source")
	require.Equal(t, run{0, "other", "good passed, other passed"}, r.beforeRelease("good", "other"))
}

func TestARunWithAlteredTargetsCountsForNoCommit(t *testing.T) {
	r := newRepository(t)
	script, err := filepath.Abs("before-release")
	require.NoError(t, err)
	r.write("Makefile", standIns+"all:\n\tMAKE='$(MAKE)' "+script+" bad\n")
	r.commit()

	for _, command := range []string{"make -n all", "make -i all", "make all SEED=1", "E2EFLAGS=-run=None make all"} {
		r.write("state/fixed", "")
		out, err := r.command("sh", "-c", command).CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.NoError(t, os.Remove(filepath.Join(r.dir, "state/fixed")))
		require.Equal(t, run{1, "bad", "bad FAILED"}, r.beforeRelease("bad"), "after %s", command)
	}
}

package ci_test

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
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
sends:
	@chrt --pid $$$$ | grep SCHED_IDLE >state/pipe
receives:
	@grep SCHED_IDLE state/pipe
holds:
	@sleep 600 >state/pipe
stops:
	@exec <state/pipe; kill $$(cat state/pid); cat; touch state/ended
.PHONY: first second
first second:
	@echo $@ >>state/ran; : go test ./$@
unclear:
	@echo $@ >>state/ran; : go test $$packages
`

// repository is a git repository with the stand-in targets and one commit.
type repository struct {
	t   *testing.T
	dir string

	background string // the targets that run beside the others
}

func newRepository(t *testing.T) repository {
	t.Helper()
	t.Parallel()
	r := repository{t: t, dir: t.TempDir()}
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

func (r repository) git(args ...string) {
	r.t.Helper()
	out, err := r.command("git", args...).CombinedOutput()
	require.NoError(r.t, err, "%s", out)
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
	cmd.Env = append(cmd.Env, "BACKGROUND="+r.background)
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
	logs, err := fs.Glob(os.DirFS(r.dir), "e2e/.cache/before-release/bad/*/log")
	require.NoError(t, err)
	require.Len(t, logs, 1)
	require.Contains(t, r.read(logs[0]), "the reason")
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

// Each end of a named pipe waits for the other, so its targets end only if they run at the same time.
func TestTargetsInTheBackgroundRunBesideTheOthers(t *testing.T) {
	r := newRepository(t)
	r.background = "sends bad"
	require.NoError(t, syscall.Mkfifo(filepath.Join(r.dir, "state/pipe"), 0o600))
	targets := []string{"sends", "bad", "receives"}

	require.Equal(t, run{1, "bad", "sends passed, bad FAILED, receives passed"}, r.beforeRelease(targets...))
	r.write("state/fixed", "")
	require.Equal(t, run{0, "bad", "sends passed, bad passed, receives passed"}, r.beforeRelease(targets...))
}

func TestStoppingBeforeReleaseStopsTheBackground(t *testing.T) {
	r := newRepository(t)
	r.background = "holds"
	require.NoError(t, syscall.Mkfifo(filepath.Join(r.dir, "state/pipe"), 0o600))

	require.Equal(t, run{-1, "", ""}, r.beforeRelease("holds", "stops"))
	require.FileExists(t, filepath.Join(r.dir, "state/ended"), "the pipe ends with its writer")
}

func TestAResultLastsUntilTheInputsOfItsTargetChange(t *testing.T) {
	r := newRepository(t)
	r.write("first/a_test.go", `const page = "../docs/first.md" // unlike docs/unread.md`)
	r.write("first/a.go", `const message = "see docs/unread.md"`)
	r.write("second/a_test.go", `import "deliverystat/e2e/helper"`)
	r.write("e2e/helper/a.go", `var runbook = filepath.Join(root, "deploy", alert+".md")`)
	repeated := func() string {
		result := r.beforeRelease("first", "second", "unclear")
		require.Zero(t, result.code, result.summary)
		return result.ran
	}
	const all = "first second unclear"
	require.Equal(t, all, repeated())

	for file, want := range map[string]string{
		"source":           all,
		"a new file":       all,
		"second/b_test.go": "second unclear",
		"docs/first.md":    "first unclear",
		"deploy/Stale.md":  "second unclear",
		"docs/unread.md":   "",
	} {
		r.write(file, "changed")
		require.Equal(t, want, repeated(), file)
	}
	r.commit()
	require.Empty(t, repeated(), "a commit changes no file")
	require.NoError(t, os.Chmod(filepath.Join(r.dir, "source"), 0o700))
	require.Equal(t, all, repeated(), "another mode")
	require.NoError(t, os.Remove(filepath.Join(r.dir, "source")))
	require.Equal(t, all, repeated(), "a deleted file")
	r.git("checkout", "source")
	require.Empty(t, repeated(), "these files have passed before")
}

func TestAResultDoesNotCountForFilesThatChangeDuringTheRun(t *testing.T) {
	r := newRepository(t)

	want := run{1, "good edits other", "good OUTDATED, edits INVALID, other passed"}
	require.Equal(t, want, r.beforeRelease("good", "edits", "other"))
	r.git("checkout", "source")
	require.Equal(t, run{0, "other", "good passed, other passed"}, r.beforeRelease("good", "other"))
	require.Equal(t, run{1, "edits", "edits INVALID"}, r.beforeRelease("edits"))
}

func TestARunWithAlteredTargetsCountsForNoRelease(t *testing.T) {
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

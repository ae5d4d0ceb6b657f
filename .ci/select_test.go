package ci_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEachCaseRunsInExactlyOneCheck(t *testing.T) {
	r := newRepository(t)
	r.write("e2e/ci.txt", "# A comment\n\nTestA\nTestB/one\n")
	r.write("e2e/extended.txt", "TestB/(two|six)\n")
	r.write("cases_test.go", `package cases
import "testing"
func ran(t *testing.T) { println(t.Name()) }
func TestA(t *testing.T) { ran(t) }
func TestAnother(t *testing.T) { ran(t) }
func TestB(t *testing.T) {
	for _, name := range []string{"one", "one more", "two", "six"} { t.Run(name, ran) }
}`)
	require.NoError(t, r.command("go", "test", "-c", "-o", "cases", "cases_test.go").Run())

	for check, want := range map[string]string{
		"ci":       "TestA\nTestB/one\n",
		"release":  "TestAnother\nTestB/one_more\n",
		"extended": "TestB/two\nTestB/six\n",
	} {
		flag, err := r.script("select", check).Output()
		require.NoError(t, err)
		out, err := r.command("./cases", "-test."+strings.Trim(string(flag), "-\n")).CombinedOutput()
		require.NoError(t, err)
		require.Equal(t, want+"PASS\n", string(out), check)
	}
}

// A renamed test would silently move to the release check.
func TestEachListedTestExists(t *testing.T) {
	for _, list := range []string{"../e2e/ci.txt", "../e2e/extended.txt"} {
		text, err := os.ReadFile(list)
		require.NoError(t, err)
		names := regexp.MustCompile(`(?m)^[^#/\n]+`).FindAllString(string(text), -1)
		require.NotEmpty(t, names)
		for _, name := range names {
			search := exec.CommandContext(t.Context(), "git", "grep", "--untracked", "-qF", "func "+name+"(", "../e2e")
			require.NoError(t, search.Run(), "%s names %s", list, name)
		}
	}
}

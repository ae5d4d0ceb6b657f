package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
)

// completeInBash loads the script as the manual says, and calls it as readline does for a Tab at the end of $1.
const completeInBash = `
source /usr/share/bash-completion/bash_completion
source <(deliverystat completion bash)
COMP_LINE=$1 COMP_POINT=${#1} COMP_TYPE=42
read -ra COMP_WORDS <<<"${1//=/ = }"
[[ $1 == *' ' ]] && COMP_WORDS+=('')
COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
$(complete -p deliverystat | sed -E 's/.*-F ([^ ]+).*/\1/') 2>/dev/null
echo "${COMPREPLY[@]}"
`

func TestBashCompletesCommandsFlagsAndValues(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	self, err := os.Executable()
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.Symlink(self, filepath.Join(dir, "deliverystat")))
	for typed, want := range map[string]string{
		"deliverystat re":                   "reconcile remove report reread",
		"deliverystat rules ":               "get set unset",
		"deliverystat counts --w":           "--watch --where",
		"deliverystat status --output=":     "text json",
		"deliverystat explain D-1 --log-f":  "--log-format",
		"deliverystat verify --from ev":     "events",
		"deliverystat completion z":         "zsh",
		"deliverystat counts --watch --by ": "",
	} {
		bash := exec.CommandContext(t.Context(), "bash", "-c", completeInBash, "bash", typed)
		bash.Env = append(os.Environ(), asProgram+"=1", "PATH="+dir+":"+os.Getenv("PATH"), "DELIVERYSTAT_CONFIG=missing.yaml")

		got, err := bash.CombinedOutput()

		require.NoError(t, err, "%s", got)
		require.Equal(t, want, strings.TrimSpace(string(got)), typed)
	}
}

//go:build controls

package controls

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// forEachMutant builds a binary with the edits of each control, and passes the binary to a subtest. arguments returns
// the go command that builds the binary. Many tests mostly wait, so the next binary is built while a subtest runs.
func forEachMutant(
	t *testing.T, all []control,
	arguments func(c *control, binary string) []string, test func(t *testing.T, c *control, binary string),
) {
	t.Helper()
	var mutants []func() (binary string, err error)
	for _, c := range all {
		folder := t.TempDir()
		binary := filepath.Join(folder, "deliverystat")
		args := arguments(&c, binary)
		mutants = append(mutants, sync.OnceValues(func() (string, error) {
			return binary, build(t.Context(), folder, c.edits, args...)
		}))
	}
	var background sync.WaitGroup
	t.Cleanup(background.Wait)
	for i, c := range all {
		t.Run(c.name, func(t *testing.T) {
			binary, err := mutants[i]()
			require.NoError(t, err)
			if i+1 < len(mutants) {
				background.Go(func() { _, _ = mutants[i+1]() }) // the next subtest reports an error
			}
			test(t, &c, binary)
			require.NoError(t, os.Remove(binary))
		})
	}
}

// build runs a go command that compiles the source with edits, which are written to folder. Each mutation needs its own
// build, so the build omits debug information, and the compiler collects garbage less often.
func build(ctx context.Context, folder string, edits []edit, args ...string) error {
	root, err := filepath.Abs("../..")
	if err != nil {
		return err
	}
	overlay, err := writeOverlay(root, folder, edits)
	if err != nil {
		return err
	}
	flags := []string{"-ldflags=-s -w", "-gcflags=deliverystat/...=-dwarf=false", "-overlay", overlay}
	command := exec.CommandContext(ctx, "go", slices.Concat(args[:1], flags, args[1:])...)
	command.Dir = root
	command.Env = append(command.Environ(), "GOGC=400")
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("building: %w\n%s", err, out)
	}
	return nil
}

// writeOverlay writes the edited files, and returns the file that tells the go command to take them in the place of
// the right ones.
func writeOverlay(root, folder string, edits []edit) (string, error) {
	broken := map[string]string{}
	for _, e := range edits {
		right := filepath.Join(root, e.file)
		source, err := os.ReadFile(cmp.Or(broken[right], right))
		if err != nil {
			return "", err
		}
		if strings.Count(string(source), e.right) != 1 {
			return "", fmt.Errorf("%s has changed, and this control has to follow: %q", e.file, e.right)
		}
		broken[right] = filepath.Join(folder, strings.ReplaceAll(e.file, "/", "-"))
		edited := strings.Replace(string(source), e.right, e.wrong, 1)
		if err := os.WriteFile(broken[right], []byte(edited), 0o600); err != nil {
			return "", err
		}
	}
	content, err := json.Marshal(map[string]any{"Replace": broken})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(folder, "overlay.json")
	return overlay, os.WriteFile(overlay, content, 0o600)
}

package cli_test

import (
	"go/build"
	"io/fs"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/cli"
)

func TestNoCommandIsALibrary(t *testing.T) {
	t.Parallel()
	var commands []string
	for field := range reflect.TypeFor[cli.Grammar]().Fields() {
		if _, isCommand := field.Tag.Lookup("cmd"); isCommand {
			commands = append(commands, field.Type.PkgPath())
		}
	}

	var imports []string
	require.NoError(t, filepath.WalkDir("..", func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() || strings.HasPrefix(entry.Name(), "cli") {
			return err
		}
		pkg, _ := build.ImportDir(dir, 0) // a folder without Go files has no imports
		for _, path := range pkg.Imports {
			if slices.Contains(commands, path) {
				imports = append(imports, entry.Name()+" imports "+filepath.Base(path))
			}
		}
		return nil
	}))

	// The demo runs the whole command reconcile, as the CronJob of a deployment does.
	require.Equal(t, []string{"demo imports correct"}, imports)
}

package peers

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
)

// ErrUnavailable means that a peer cannot be installed on this machine. The others can still be compared.
var ErrUnavailable = errors.New("unavailable")

// python returns the interpreter of a virtual environment with the packages of a
// project's requirements.txt, which stays in cache for the next time, and the path
// to its program.
func python(ctx context.Context, cache, name, program string) (interpreter, script string, err error) {
	project, err := fs.Sub(sources, name)
	if err != nil {
		return "", "", fmt.Errorf("finding the sources of %s: %w", name, err)
	}
	requirements, err := fs.ReadFile(project, "requirements.txt")
	if err != nil {
		return "", "", fmt.Errorf("reading the requirements of %s: %w", name, err)
	}
	source, err := fs.ReadFile(project, program)
	if err != nil {
		return "", "", fmt.Errorf("reading the program of %s: %w", name, err)
	}
	sum := sha256.Sum256(requirements)
	dir := filepath.Join(cache, name+"-"+hex.EncodeToString(sum[:6]))
	if _, err := os.Stat(dir); err != nil {
		if err := install(ctx, dir, requirements); err != nil {
			return "", "", fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
	}
	script = filepath.Join(dir, program)
	if err := os.WriteFile(script, source, 0o600); err != nil {
		return "", "", fmt.Errorf("writing the program of %s: %w", name, err)
	}
	return filepath.Join(dir, "venv", "bin", "python"), script, nil
}

// install makes dir with a virtual environment, or leaves nothing.
func install(ctx context.Context, dir string, requirements []byte) error {
	work, err := os.MkdirTemp(filepath.Dir(dir), filepath.Base(dir)+"-build-")
	if err != nil {
		return fmt.Errorf("making a folder: %w", err)
	}
	defer func() { _ = os.RemoveAll(work) }()
	list := filepath.Join(work, "requirements.txt")
	if err := os.WriteFile(list, requirements, 0o600); err != nil {
		return fmt.Errorf("writing the requirements: %w", err)
	}
	venv := filepath.Join(work, "venv")
	for _, argv := range [][]string{
		{"python3", "-m", "venv", venv},
		{filepath.Join(venv, "bin", "python"), "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-compile", "--requirement", list},
	} {
		if out, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("running %v: %w\n%s", argv, err, out)
		}
	}
	if err := os.Rename(work, dir); err != nil { // nothing in it that is used knows its path
		return fmt.Errorf("keeping the virtual environment: %w", err)
	}
	return nil
}

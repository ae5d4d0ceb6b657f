// Package maven compiles small Java projects, and fetches what they depend on.
package maven

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// Build has Maven compile project, whose root holds pom.xml, and returns its
// class path with all that it depends on. The result stays in cache, in a folder
// with the name and the content's hash of the project, so that Maven runs once for
// each version. Programs that want the same at the same time wait for each other.
func Build(ctx context.Context, cache, name string, project fs.FS) (classPath string, err error) {
	sum, err := hash(project)
	if err != nil {
		return "", fmt.Errorf("reading the project %s: %w", name, err)
	}
	unlock, err := lock(filepath.Join(cache, name+".lock"))
	if err != nil {
		return "", err
	}
	defer unlock()
	dir := filepath.Join(cache, name+"-"+sum)
	classPath = filepath.Join(dir, "classes") + string(filepath.ListSeparator) + filepath.Join(dir, "lib", "*")
	if _, err := os.Stat(dir); err == nil {
		return classPath, nil
	}
	work, err := os.MkdirTemp(cache, name+"-build-")
	if err != nil {
		return "", fmt.Errorf("making a folder for the project %s: %w", name, err)
	}
	defer func() { _ = os.RemoveAll(work) }()
	if err := os.CopyFS(work, project); err != nil {
		return "", fmt.Errorf("copying the project %s: %w", name, err)
	}
	mvn := exec.CommandContext(ctx, "mvn", "-q", "-B", "-f", filepath.Join(work, "pom.xml"),
		"compile", "dependency:copy-dependencies", "-DincludeScope=runtime", "-DoutputDirectory="+filepath.Join(work, "target", "lib"))
	if out, err := mvn.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building %s with maven: %w\n%s", name, err, out)
	}
	if err := os.Rename(filepath.Join(work, "target"), dir); err != nil {
		return "", fmt.Errorf("keeping the build of %s: %w", name, err)
	}
	return classPath, nil
}

// hash returns a short sum of the names and contents of all files.
func hash(files fs.FS) (string, error) {
	h := sha256.New()
	err := fs.WalkDir(files, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(files, path)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(h, "%s %d\n%s", path, len(content), content)
		return err
	})
	return hex.EncodeToString(h.Sum(nil)[:6]), err
}

func lock(path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening lock %s: %w", path, err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		_ = f.Close()
		return nil, fmt.Errorf("taking lock %s: %w", path, err)
	}
	return func() { _ = f.Close() }, nil
}

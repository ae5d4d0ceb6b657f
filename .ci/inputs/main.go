// Command inputs prints the files on which the result of a make target depends, each with its hash.
//
//	go run ./.ci/inputs TARGET
//
// Every file that git does not ignore is an input, with three exceptions:
//
//   - A test file is an input only if the target tests or vets its package.
//   - A page is an input only if the target's tests, their helpers or its scripts name the page.
//   - A file of the benchmarks is an input only if the target tests or vets the benchmarks.
package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: inputs TARGET")
		os.Exit(2)
	}
	if err := run(os.Args[1]); err != nil {
		fmt.Fprintf(os.Stderr, "finding the inputs of %s: %v\n", os.Args[1], err)
		os.Exit(1)
	}
}

func run(name string) error {
	files, err := readTree()
	if err != nil {
		return err
	}
	commands, err := commandsOf(name)
	if err != nil {
		return err
	}
	t := newTarget(files)
	t.addCommands(commands)
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if t.dependsOn(path) {
			fmt.Printf("%x %s\n", files[path].hash(), path)
		}
	}
	return nil
}

// commandsOf returns what make would run for a target on a fresh checkout.
func commandsOf(target string) (string, error) {
	commands, err := output("make", "--dry-run", "--always-make", "--no-print-directory", target)
	if err != nil || !strings.Contains(commands, "$(.ci/properties)") {
		return commands, err
	}
	selection, err := output(".ci/properties")
	return strings.ReplaceAll(commands, "$(.ci/properties)", " "+strings.TrimSpace(selection)+" "), err
}

type file struct {
	content    string
	executable bool
}

func (f file) hash() [sha256.Size]byte {
	return sha256.Sum256(fmt.Appendln(nil, f.executable, f.content))
}

// readTree returns the files of the working tree by path, whether or not they are committed.
func readTree() (map[string]file, error) {
	list, err := output("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	files := map[string]file{}
	for path := range strings.SplitSeq(strings.TrimSuffix(list, "\x00"), "\x00") {
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue // deleted since the last commit
		}
		if err != nil {
			return nil, err
		}
		if info.IsDir() {
			continue // a link to a folder, or another repository
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		files[path] = file{content: string(content), executable: info.Mode()&0o100 != 0}
	}
	return files, nil
}

func output(name string, args ...string) (string, error) {
	cmd := exec.Command(name, args...)
	cmd.Env = append(cmd.Environ(), "MAKEFLAGS=") // those of a calling make would change what is printed
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("running %s: %w", name, err)
	}
	return string(out), nil
}

// Command licenses writes the licences of all modules in the binary: a list of the modules, then each text
// once with the modules that it covers. Many licences require their text to accompany the binary, and the
// image has no other file, so the result is embedded. Unlike go-licenses, it needs no network.
//
// It fails if a licence does not allow distribution under Apache-2.0.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/google/licensecheck"
)

// accepted are licences that require only their text or, for MPL, the unmodified source, which the module's
// version identifies.
var accepted = []string{"Apache-2.0", "BSD-2-Clause", "BSD-2-Clause-Views", "BSD-3-Clause", "ISC", "MIT", "MPL-2.0"}

type module struct{ Path, Version, Dir string }

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: licenses FOLDER FILE\nwrites the licenses of the main package in FOLDER to FILE")
	}
	modules, err := linked(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	// The standard library is linked too. Its version is left out.
	modules = append(modules, module{Path: "Go", Dir: runtime.GOROOT()})
	list, texts, covered, err := read(modules)
	if err != nil {
		log.Fatal(err)
	}
	var out strings.Builder
	out.WriteString("deliverystat is licensed under Apache-2.0. In its binary there are also:\n\n" + list)
	out.WriteString("\nIt also embeds the IANA time zone database, which is in the public domain.\n")
	for _, text := range texts {
		fmt.Fprintf(&out, "\n%s\n%s\n\n%s\n", strings.Repeat("=", 80), strings.Join(covered[text], "\n"), text)
	}
	if err := os.WriteFile(os.Args[2], []byte(out.String()), 0o644); err != nil {
		log.Fatal(err)
	}
}

// linked returns the modules that the image's binary is made of.
func linked(folder string) ([]module, error) {
	cmd := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}\t{{.Version}}\t{{.Dir}}{{end}}{{end}}")
	cmd.Dir = folder
	cmd.Env = append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("listing the dependencies of %s: %w", folder, err)
	}
	var modules []module
	for _, line := range slices.Compact(slices.Sorted(strings.Lines(string(out)))) { // one for each package
		fields := strings.Split(strings.TrimSpace(line), "\t")
		modules = append(modules, module{fields[0], fields[1], fields[2]})
	}
	return modules, nil
}

// read returns a line for each module, all texts, and the modules that each of them covers.
func read(modules []module) (list string, texts []string, covered map[string][]string, err error) {
	covered = map[string][]string{}
	var lines strings.Builder
	var errs []error
	for _, m := range modules {
		name := strings.TrimSpace(m.Path + " " + m.Version)
		var kinds []string
		files, err := os.ReadDir(m.Dir)
		if err != nil {
			return "", nil, nil, fmt.Errorf("looking for the licence of %s: %w", name, err)
		}
		for _, f := range files {
			base, _, _ := strings.Cut(strings.ToUpper(f.Name()), ".")
			if f.IsDir() || !slices.Contains([]string{"LICENSE", "LICENCE", "COPYING", "NOTICE", "PATENTS"}, base) {
				continue
			}
			text, err := os.ReadFile(filepath.Join(m.Dir, f.Name()))
			if err != nil {
				return "", nil, nil, fmt.Errorf("reading the licence of %s: %w", name, err)
			}
			if base != "NOTICE" && base != "PATENTS" {
				for _, match := range licensecheck.Scan(text).Match {
					kinds = append(kinds, match.ID)
				}
			}
			notice := strings.TrimSpace(string(text))
			if covered[notice] == nil {
				texts = append(texts, notice)
			}
			covered[notice] = append(covered[notice], name)
		}
		slices.Sort(kinds)
		kinds = slices.Compact(kinds)
		if len(kinds) == 0 || slices.ContainsFunc(kinds, func(k string) bool { return !slices.Contains(accepted, k) }) {
			errs = append(errs, fmt.Errorf("%s: not accepted: licence %q", name, kinds))
		}
		fmt.Fprintf(&lines, "%-75s %s\n", name, strings.Join(kinds, ", "))
	}
	return lines.String(), texts, covered, errors.Join(errs...)
}

// Package guide extracts commands, files and marked examples from Markdown pages, so that tests
// can run them.
package guide

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// Guide is the content of some pages, in reading order.
type Guide struct {
	Sections []Section // those that have commands
	files    map[string]string
}

// Section is a part of a page with a title.
type Section struct {
	Title    string
	Name     string   // of its first marked example, if any
	Commands []string // lines of shell
}

var (
	shell = regexp.MustCompile("(?s)```sh\n(.*?)```")
	named = regexp.MustCompile("(?s)```yaml\n# (\\S+)\n(.*?)```")
	// continued joins the lines of one command.
	continued = strings.NewReplacer("\\\n", "")
)

// Read reads the pages at paths, one after another. replace holds pairs of a placeholder, such as
// my-kafka:9092, and its value.
func Read(paths []string, replace ...string) (*Guide, error) {
	var pages strings.Builder
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("reading the guide: %w", err)
		}
		pages.Write(append(text, '\n'))
	}
	all := strings.NewReplacer(replace...).Replace(pages.String())
	g := &Guide{files: map[string]string{}}
	for _, file := range named.FindAllStringSubmatch(all, -1) {
		g.files[file[1]] = file[2]
	}
	for _, part := range strings.Split(all, "\n## ")[1:] {
		title, text, _ := strings.Cut(part, "\n")
		s := Section{Title: title}
		if m := example.FindStringSubmatch(text); m != nil {
			s.Name = m[1]
		}
		for _, block := range shell.FindAllStringSubmatch(text, -1) {
			s.Commands = append(s.Commands, strings.Split(continued.Replace(strings.TrimSpace(block[1])), "\n")...)
		}
		if len(s.Commands) > 0 {
			g.Sections = append(g.Sections, s)
		}
	}
	return g, nil
}

// Write creates the files of the pages in dir.
func (g *Guide) Write(dir string) error {
	for name, text := range g.files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			return fmt.Errorf("writing what the guide says: %w", err)
		}
	}
	return nil
}

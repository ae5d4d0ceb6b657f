package guide

import (
	"fmt"
	"os"
	"regexp"
)

// example matches a code block that follows the marker <!-- example: NAME -->. Tests find blocks
// by marker, so that headings and prose can change freely.
var example = regexp.MustCompile("(?ms)^<!-- example: (\\S+) -->\n```\\w*\n(.*?)^```")

// Examples returns the code blocks of a Markdown page that are marked with name, in page order.
// It fails if there is none.
func Examples(path, name string) ([]string, error) {
	page, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("reading examples: %w", err)
	}
	var blocks []string
	for _, m := range example.FindAllStringSubmatch(string(page), -1) {
		if m[1] == name {
			blocks = append(blocks, m[2])
		}
	}
	if blocks == nil {
		return nil, fmt.Errorf("%s has no code block marked <!-- example: %s -->", path, name)
	}
	return blocks, nil
}

// ExampleNames returns the name of each marked code block of a Markdown page, in page order.
func ExampleNames(path string) ([]string, error) {
	page, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("reading examples: %w", err)
	}
	var names []string
	for _, m := range example.FindAllStringSubmatch(string(page), -1) {
		names = append(names, m[1])
	}
	return names, nil
}

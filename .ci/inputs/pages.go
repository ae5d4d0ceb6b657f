package main

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	pageName   = regexp.MustCompile(`[\w./*%$-]*\.md\b`)
	pageFolder = regexp.MustCompile(`\b(docs|deploy)\b`)
)

// isPage reports whether a file is documentation. Markdown files in other folders may be embedded in a program.
func isPage(name string) bool {
	top, _, nested := strings.Cut(name, "/")
	return path.Ext(name) == ".md" && (!nested || top == "docs" || top == "deploy")
}

// addPages adds the pages that a file in a folder names. text is a script, or the strings of a Go file.
func (t *target) addPages(folder, text string) {
	for _, name := range pageName.FindAllString(text, -1) {
		relative := path.Join(folder, name)
		_, exists := t.files[relative]
		if exists && strings.HasPrefix(name, "../") {
			t.pages[relative] = true
			continue
		}
		mayMean := pageMatcher(name, text)
		for page := range t.files {
			if isPage(page) && mayMean(page) {
				t.pages[page] = true
			}
		}
	}
}

// pageMatcher returns a function that reports whether a name in a text may stand for a page.
//
// A name may be only the end of a path, so "README.md" stands for every README. A computed name, such as "*.md" or
// ".md", stands for every page below docs or deploy if the text mentions that folder, and otherwise for every page.
func pageMatcher(name, text string) func(page string) bool {
	computed := path.Base(name) == ".md" || strings.ContainsAny(name, "*%$")
	if !computed {
		return func(page string) bool { return strings.HasSuffix(page, strings.TrimLeft(name, "./")) }
	}
	folders := pageFolder.FindAllString(text, -1)
	return func(page string) bool {
		top, _, _ := strings.Cut(page, "/")
		return len(folders) == 0 || slices.Contains(folders, top)
	}
}

package main

import (
	"go/scanner"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// mutationTests is the one package that runs tests of other packages. Its code has their names.
const mutationTests = "e2e/controls"

// benchmarks holds programs that no package outside of this folder imports or runs.
const benchmarks = "e2e/bench"

var (
	commentLine = regexp.MustCompile(`(?m)^\s*#.*`)
	pathWord    = regexp.MustCompile(`[\w./-]+`)
	testName    = regexp.MustCompile(`^Test\w+`)
	// Only these packages read pages for tests. Product code names pages too, but in messages.
	helperImport = regexp.MustCompile(`^deliverystat/(e2e/\S+|\S*test\S*)$`)
)

// target collects what a make target reads.
type target struct {
	files    map[string]file
	compiled map[string]bool // the folders whose test files are inputs
	pages    map[string]bool
	visited  map[string]bool // scripts and Go files
}

func newTarget(files map[string]file) *target {
	return &target{files: files, compiled: map[string]bool{}, pages: map[string]bool{}, visited: map[string]bool{}}
}

func (t *target) dependsOn(name string) bool {
	switch {
	case strings.Contains(name, "testdata/"):
		return true
	case isTest(name):
		return t.compiled[path.Dir(name)]
	case isPage(name):
		return t.pages[name]
	case isBenchmark(name):
		return slices.ContainsFunc(slices.Collect(maps.Keys(t.compiled)), isBenchmark)
	}
	return true
}

func isBenchmark(name string) bool { return strings.HasPrefix(name+"/", benchmarks+"/") }

func isTest(name string) bool { return strings.HasSuffix(name, "_test.go") }

// addCommands adds what a recipe or a script reads, also through the scripts that it calls.
func (t *target) addCommands(text string) {
	text = strings.ReplaceAll(commentLine.ReplaceAllString(text, ""), "\\\n", " ")
	t.addPages(".", text)
	for line := range strings.Lines(text) {
		words := pathWord.FindAllString(line, -1)
		if strings.Contains(line, "go vet ") {
			for folder := range t.packagesIn(words) {
				t.compiled[folder] = true
			}
		}
		if strings.Contains(line, "go test ") {
			for folder := range t.packagesIn(words) {
				t.addPackage(folder, true)
			}
		}
		for _, word := range words {
			script := path.Clean(word)
			if t.files[script].executable && !t.visited[script] {
				t.visited[script] = true
				t.addCommands(t.files[script].content)
			}
		}
	}
}

// packagesIn returns the folders with tests that the words of a command select. If the command names its packages in
// another way than ./FOLDER or ./FOLDER/..., it may select any.
func (t *target) packagesIn(words []string) map[string]bool {
	all := map[string]bool{}
	named := map[string]bool{}
	for name := range t.files {
		if !isTest(name) {
			continue
		}
		folder := path.Dir(name)
		all[folder] = true
		if slices.ContainsFunc(words, func(word string) bool { return selects(word, folder) }) {
			named[folder] = true
		}
	}
	if len(named) == 0 {
		return all
	}
	return named
}

func selects(pattern, folder string) bool {
	prefix, recursive := strings.CutSuffix(pattern, "...")
	if recursive {
		return strings.HasPrefix("./"+folder+"/", prefix)
	}
	return strings.TrimSuffix(pattern, "/") == "./"+folder
}

// addPackage adds what the tests of a package read, or what it reads as a helper of other tests.
func (t *target) addPackage(folder string, tested bool) {
	if tested {
		t.compiled[folder] = true
	}
	isHelper := helperImport.MatchString("deliverystat/" + folder)
	for name := range t.files {
		if path.Dir(name) != folder || path.Ext(name) != ".go" || t.visited[name] {
			continue
		}
		if (isTest(name) && tested) || (!isTest(name) && isHelper) {
			t.visited[name] = true
			t.addGoFile(name)
		}
	}
}

func (t *target) addGoFile(name string) {
	texts := stringLiterals(t.files[name].content)
	t.addPages(path.Dir(name), strings.Join(texts, "\n"))
	for _, text := range texts {
		if helper := helperImport.FindStringSubmatch(text); helper != nil {
			t.addPackage(helper[1], false)
		}
		if test := testName.FindString(text); test != "" && path.Dir(name) == mutationTests {
			t.addPackagesWith(test)
		}
	}
}

func (t *target) addPackagesWith(test string) {
	for name, f := range t.files {
		if isTest(name) && strings.Contains(f.content, "\nfunc "+test+"(") {
			t.addPackage(path.Dir(name), true)
		}
	}
}

// stringLiterals ignores syntax errors, which fail the target itself.
func stringLiterals(source string) (texts []string) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), []byte(source), nil, 0)
	for {
		_, kind, literal := s.Scan()
		if kind == token.EOF {
			return texts
		}
		if kind == token.STRING {
			text, _ := strconv.Unquote(literal)
			texts = append(texts, text)
		}
	}
}

// Command slowtests prints the arguments with which go test runs what the slow tier adds to the default tier: a -run
// flag, and the packages. CI runs the default tier first, and the other tests would only repeat it.
//
//	go test -tags slow $(go run ./.ci/slowtests)
//
// A declaration depends on the tier if it uses package testtier, if the build constraint of its file mentions the tag
// slow, or if it uses such a declaration. Uses are matched by name, which can only select too much.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

const tierPackage = "internal/testtier"

var (
	slowConstraint = regexp.MustCompile(`(?m)^//go:build .*\bslow\b`)
	testName       = regexp.MustCompile(`^(Test|Fuzz|Example)`)
)

func main() {
	arguments, err := selection(os.DirFS("."))
	if err != nil {
		fmt.Fprintln(os.Stderr, "slowtests:", err)
		os.Exit(1)
	}
	fmt.Println(arguments)
}

// uses has the identifiers that each declaration of a package's tests mentions, by the declaration's name.
type uses map[string][]string

func selection(module fs.FS) (string, error) {
	packages, err := readPackages(module)
	if err != nil {
		return "", err
	}
	var tests, folders []string
	for _, folder := range slices.Sorted(maps.Keys(packages)) {
		if selected := packages[folder].dependentTests(); len(selected) > 0 {
			tests = append(tests, selected...)
			folders = append(folders, "./"+folder)
		}
	}
	return fmt.Sprintf("-run=^(%s)$ %s", strings.Join(tests, "|"), strings.Join(folders, " ")), nil
}

func readPackages(module fs.FS) (map[string]uses, error) {
	packages := map[string]uses{}
	err := fs.WalkDir(module, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil || file == "." {
			return err
		}
		if entry.IsDir() && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "testdata") {
			return fs.SkipDir
		}
		if path.Ext(file) != ".go" {
			return nil
		}
		source, err := fs.ReadFile(module, file)
		if err != nil {
			return err
		}
		folder := path.Dir(file)
		if packages[folder] == nil {
			packages[folder] = uses{}
		}
		return packages[folder].addFile(file, string(source))
	})
	return packages, err
}

func (u uses) addFile(file, source string) error {
	tagged := slowConstraint.MatchString(source)
	inTierPackage := path.Dir(file) == tierPackage
	if !strings.HasSuffix(file, "_test.go") {
		if !inTierPackage && (tagged || strings.Contains(source, tierPackage+`"`)) {
			return fmt.Errorf("%s depends on the tier: move that code into a test file", file)
		}
		return nil
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for _, declaration := range parsed.Decls {
		used := identifiers(declaration)
		if tagged || inTierPackage {
			used = append(used, "testtier")
		}
		for _, name := range declaredNames(declaration) {
			u[name] = append(u[name], used...)
		}
	}
	return nil
}

func identifiers(node ast.Node) (names []string) {
	for child := range ast.Preorder(node) {
		if identifier, ok := child.(*ast.Ident); ok {
			names = append(names, identifier.Name)
		}
	}
	return names
}

// declaredNames counts a method as a part of its type, because a call through an interface does not name the method.
func declaredNames(declaration ast.Decl) (names []string) {
	switch d := declaration.(type) {
	case *ast.FuncDecl:
		if d.Recv != nil {
			names = identifiers(d.Recv.List[0].Type)
		}
		names = append(names, d.Name.Name)
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			switch s := spec.(type) {
			case *ast.TypeSpec:
				names = append(names, s.Name.Name)
			case *ast.ValueSpec:
				for _, name := range s.Names {
					names = append(names, name.Name)
				}
			}
		}
	}
	return names
}

// dependentTests returns the sorted names of the tests that depend on the tier.
func (u uses) dependentTests() (tests []string) {
	dependent := map[string]bool{"testtier": true}
	isDependent := func(name string) bool { return dependent[name] }
	for known := 0; known < len(dependent); {
		known = len(dependent)
		for name, used := range u {
			if slices.ContainsFunc(used, isDependent) {
				dependent[name] = true
			}
		}
	}
	all := dependent["TestMain"] || dependent["init"]
	for _, name := range slices.Sorted(maps.Keys(u)) {
		if testName.MatchString(name) && name != "TestMain" && (all || dependent[name]) {
			tests = append(tests, name)
		}
	}
	return tests
}

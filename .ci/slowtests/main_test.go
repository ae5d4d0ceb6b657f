package main

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func file(source string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(source)} }

func TestOnlyTestsThatDependOnTheTierAreSelected(t *testing.T) {
	got, err := selection(fstest.MapFS{
		"a/a_test.go": file(`package a
			func TestQuick(t *T)    {}
			func TestSlow(t *T)     { testtier.Slow(t) }
			func TestTable(t *T)    { run(cases) }
			func TestHandler(t *T)  { serve(&handler{}) }
			var cases = []func(*T){property}
			func property(t *T)     { testtier.Check(t) }
			func (*handler) Serve() { validate() }`),
		"a/slow_test.go": file("//go:build slow && !race\npackage a\nfunc validate() {}\nfunc FuzzTagged(f *F) {}"),
		"b/b_test.go":    file("package b\nfunc TestOther(t *T) { property(t) }"),
		"c/c_test.go":    file("package c\nfunc TestMain(m *M) { testtier.Thorough() }\nfunc TestAny(t *T) {}"),
	})

	require.NoError(t, err)
	require.Equal(t, "-run=^(FuzzTagged|TestHandler|TestSlow|TestTable|TestAny)$ ./a ./c", got)
}

// The tests that use such a helper would be left out.
func TestAnImportedHelperMustNotDependOnTheTier(t *testing.T) {
	_, err := selection(fstest.MapFS{"a/a.go": file(`package a; import "deliverystat/internal/testtier"`)})

	require.EqualError(t, err, "a/a.go depends on the tier: move that code into a test file")
}

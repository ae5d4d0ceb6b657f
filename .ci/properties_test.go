package ci_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyPropertiesAreSelected(t *testing.T) {
	r := newRepository(t)
	r.write("direct/a_test.go", `
func TestChecked(t *testing.T) { testtier.Check(t, rule) }
func TestExample(t *testing.T) {}
func TestSeeded(t *testing.T) {
	for seed := range testtier.Seeds(t, 5) {}
}`)
	r.write("none/a_test.go", "func TestSlow(t *testing.T) { testtier.Slow(t) }")
	r.write("with/helper/a_test.go", "func TestFirst(t *testing.T) {}\nfunc check() { testtier.Check(t, rule) }")
	r.write("with/helper/b_test.go", "func TestSecond(t *testing.T) { check() }")

	out, err := r.script("properties").CombinedOutput()

	require.NoError(t, err, "%s", out)
	require.Equal(t, "-run=^(TestChecked|TestSeeded|TestFirst|TestSecond)$ ./direct ./with/helper\n", string(out))
}

package main

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/cmd/internal/service"
)

// The linker records the versions of the libraries only for a main package, so these tests are not in package serve.

func TestVersionNamesTheLibraries(t *testing.T) {
	got := clitest.Invoke(t, "version")

	require.Equal(t, 0, got.Code)
	require.Empty(t, got.Stderr)
	require.Regexp(t, `^deliverystat .+ \(revision .+\)\ngo go1\.\d+.*\ngoka .+\nsarama .+\ntzdata 20\d\d[a-z]+\n$`, got.Stdout)
}

// The image has no file but the binary, so that has to bring the texts that its
// licenses ask for.
func TestLicensesGoWithTheBinary(t *testing.T) {
	got := clitest.Invoke(t, "version", "--licenses")

	require.Equal(t, 0, got.Code)
	build := service.ReadBuildInfo()
	require.Regexp(t, `(?m)^github.com/lovoo/goka `+regexp.QuoteMeta(build.Goka)+` +BSD-3-Clause$`, got.Stdout)
	require.Regexp(t, `(?m)^github.com/IBM/sarama `+regexp.QuoteMeta(build.Sarama)+` +MIT$`, got.Stdout)
	require.Contains(t, got.Stdout, "Redistributions in binary form must reproduce the above\ncopyright notice")
}

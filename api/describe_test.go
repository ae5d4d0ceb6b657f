package api_test

import (
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"deliverystat/api"
)

// describedProblem is an entry of x-problem-types.
type describedProblem struct {
	Type    string `yaml:"type"`
	Title   string `yaml:"title"`
	Status  int    `yaml:"status"`
	Meaning string `yaml:"meaning"`
}

var problemTypes = sync.OnceValues(func() ([]describedProblem, error) {
	var spec struct {
		Problems []describedProblem `yaml:"x-problem-types"`
	}
	err := yaml.Unmarshal(api.Spec(), &spec)
	return spec.Problems, err
})

func describedProblems(t testing.TB) []describedProblem {
	t.Helper()
	problems, err := problemTypes()
	require.NoError(t, err)
	return problems
}

func TestEveryProblemTypeIsDescribedAndTheReverse(t *testing.T) {
	t.Parallel()
	var code, described []api.ProblemType
	code = api.ProblemTypes()
	for _, p := range describedProblems(t) {
		require.NotEmpty(t, p.Meaning)
		described = append(described, api.ProblemType{p.Type, p.Title, p.Status, p.Status == http.StatusServiceUnavailable})
	}
	require.ElementsMatch(t, described, code)
}

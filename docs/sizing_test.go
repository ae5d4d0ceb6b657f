package docs_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/guide"
)

// Each calculated example has the sizes that the guide's command prints for it, and what it chooses is enough.
func TestSizingExamplesFollowFromTheCommand(t *testing.T) {
	const page = "how-to/size-a-deployment.md"
	command := guide.Session(example(t, page, "calculate"))[0].Command
	number := func(text string) float64 {
		n, err := strconv.ParseFloat(strings.ReplaceAll(text, ",", ""), 64)
		require.NoError(t, err)
		return n
	}
	chartSizes := func(values string) []string {
		memory := regexp.MustCompile(`(?m)^  limits: \{memory: (\d+)Gi\}`).FindStringSubmatch(values)
		disk := regexp.MustCompile(`(?m)^  size: (\d+)Gi`).FindStringSubmatch(values)
		require.True(t, memory != nil && disk != nil, values)
		return []string{memory[1], disk[1]}
	}
	row := regexp.MustCompile(`(?m)^\| ([\d,]+) \| ([\d,]+) \| ([\d,]+) \| ([\d.]+) GiB \| ([\d.]+) GiB \| (?:The defaults|(\d+) GiB and (\d+) GiB|.*/(\w+\.yaml)\))`)
	examples := row.FindAllStringSubmatch(files(t, ".md")["docs/"+page], -1)
	require.Len(t, examples, 4)
	for _, e := range examples {
		inputs := fmt.Sprintf("-v daily=%g -v live=%g -v abandoned=%g ", number(e[1])/1e6, number(e[2])/1e6, number(e[3])/1e6)
		printed := shell(t, ".", regexp.MustCompile(`(-v \S+ )+`).ReplaceAllString(command, inputs))
		require.Equal(t, fmt.Sprintf("memory %s GiB, disk %s GiB", e[4], e[5]), printed)
		chosen := e[6:8]
		if file := e[8]; file != "" {
			chosen = chartSizes(files(t, file)["deploy/helm/examples/"+file])
		} else if chosen[0] == "" {
			chosen = chartSizes(files(t, "values.yaml")["deploy/helm/deliverystat/values.yaml"])
			require.Equal(t, []string{"2", "4"}, chosen, "the defaults, as the guide states them")
		}
		require.GreaterOrEqual(t, number(chosen[0]), number(e[4]), "memory of %s", e[0])
		require.GreaterOrEqual(t, number(chosen[1]), number(e[5]), "disk of %s", e[0])
	}
	require.Equal(t, examples[2][6:8], chartSizes(example(t, page, "values")))
}

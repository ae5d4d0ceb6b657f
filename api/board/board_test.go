package board

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/health/warnings"
)

func TestThePageChangesWithEachFileThatItLoads(t *testing.T) {
	t.Parallel()
	require.Equal(t, Page(), pageFor(Files()))
	for i, f := range Files() {
		changed := Files()
		changed[i].Content[0]++
		require.NotEqual(t, Page(), pageFor(changed), f.Name)
	}
}

// The Grafana generator reads these texts too, and expects each on a line of its own.
func TestEachWarningHasWordsForTheDesk(t *testing.T) {
	t.Parallel()
	for _, file := range []string{"english.js", "korean.js"} {
		for _, kind := range append(warnings.Types(), "other") {
			require.Regexp(t, `(?m)^  warning_`+kind+`: ".+",$`, string(read(file)), file)
		}
	}
}

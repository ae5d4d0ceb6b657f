package warnings

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNoAdvisedRepairRemovesDeliveriesOrOverridesAGuard(t *testing.T) {
	command := regexp.MustCompile(`deliverystat reconcile FILE((?: --\S+)*)`)
	flags := map[string]bool{}
	for _, c := range causes {
		for _, match := range command.FindAllStringSubmatch(detailOf(c.Finding, c.Advice), -1) {
			flags[match[1]] = true
		}
	}

	want := map[string]bool{" --as-of=now": true, " --as-of=now --repair": true, " --as-of=START --repair": true}
	require.Equal(t, want, flags)
}

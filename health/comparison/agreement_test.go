package comparison_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
)

func TestAnExportIsEvidenceForEachDeliveryThatItDoesNotContradict(t *testing.T) {
	anotherWay := run(30, 100, 1, 1)
	anotherWay.Keys["missed_event"][0]++
	timeless := run(30, 100, 0, 0)
	timeless.Contradicted = []string{"D-1"}
	for name, c := range map[string]struct {
		third        *comparison.Run
		first, other int // the minute up to which D-1 and D-0 agree
	}{
		"D-1 is repaired":                      {run(30, 100, 0, 0), 30, 30},
		"D-1 is repaired, and D-0 differs":     {run(30, 100, 0, 1), 30, 15},
		"D-1 still differs":                    {run(30, 100, 1, 9), 0, 30},
		"D-1 differs in another way":           {anotherWay, 0, 30},
		"a row without a time contradicts D-1": {timeless, 0, 30},
		"a large share differs":                {run(30, 100, 1, 10), 0, 30},
		"too many differ to be listed":         {run(30, 100_000, 1, 1001), 0, 0},
		"a refusal":                            {refused(30), 0, 15},
	} {
		r := after(run(0, 100, 0, 0), run(15, 100, 1, 1), c.third)

		require.Equal(t, minute(c.first), r.AgreedAt("D-1"), name)
		require.Equal(t, minute(c.other), r.AgreedAt("D-0"), name)
	}
	require.Zero(t, after().AgreedAt("D-1"))
}

func TestAFewDifferencesCanBeMostDeliveriesOfASmallShop(t *testing.T) {
	require.Equal(t, minute(0), after(run(0, 8, 0, 3)).MostAgreedAt())
	require.Zero(t, after(run(0, 8, 0, 4)).MostAgreedAt())
}

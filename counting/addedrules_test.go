package counting_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
)

// rulesOfRelease012 are the stored settings of the added rules that release 0.12.0 has, in their order.
var rulesOfRelease012 = []string{
	"forwarded-keys", "unlisted-after-failure", "deletes-dated-by", "missing-in-replacement",
	"overruled-values", "kept-sequences", "promises-judged-at", "values-after-failure",
}

func TestEachAddedRuleHasItsOwnStoredSetting(t *testing.T) {
	names := counting.AddedRuleNames()
	require.Equal(t, counting.AllAddedRules, counting.AddedRules(1)<<len(names)-1)
	for i, name := range names {
		s := counting.DefaultSettings()
		s.Lacks = 1 << i
		require.Empty(t, counting.ValueOf(s.Values(), name))
		parsed, err := counting.ParseSettings(s.Values(), s.Lifecycle)
		require.NoError(t, err)
		require.Equal(t, s.Lacks, parsed.Lacks, name)
	}
}

// During a rolling upgrade, both releases must compute the same hash for such a table.
func TestATableOfRelease012KeepsItsSettingsUntilItGainsTheLaterRules(t *testing.T) {
	names, own := counting.AddedRuleNames(), counting.DefaultSettings()
	require.Equal(t, rulesOfRelease012, names[:len(rulesOfRelease012)])
	stored := slices.DeleteFunc(own.Values(), func(v model.Setting) bool {
		return slices.Contains(names[len(rulesOfRelease012):], v.Name)
	})
	table, err := counting.ParseSettings(stored, own.Lifecycle)
	require.NoError(t, err)
	require.Equal(t, stored, table.Values())
	require.True(t, table.Has(counting.AttemptValues))
	require.False(t, table.Has(counting.FutureClosings))
	require.NotEqual(t, own.Hash(), table.Hash())
}

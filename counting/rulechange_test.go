package counting_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
)

func TestTheRuleChangeOfATableIsTheLatestAndAwaitsRereadInAnyPartition(t *testing.T) {
	earlier := &model.CheckpointRow{Described: counting.RuleChange{At: time.Unix(100, 0), AwaitsReread: true}.Describe()}
	later := &model.CheckpointRow{Described: counting.RuleChange{At: time.Unix(200, 0)}.Describe()}
	want := counting.RuleChange{At: time.Unix(200, 0), AwaitsReread: true}

	require.Equal(t, want, counting.RuleChangeIn(earlier, nil, later))
	require.Equal(t, want, counting.RuleChangeIn(later, nil, earlier))
}

func TestOnlyAPartitionThatHasReadRecordsHasARuleChange(t *testing.T) {
	s, former, now := counting.DefaultSettings(), counting.DefaultSettings(), time.Unix(100, 0)
	former.Lacks = counting.OverruledEvents

	require.Zero(t, s.RuleChangeOf(&model.CheckpointRow{Settings: former.Values()}, now))
	require.Equal(t, counting.RuleChange{At: now, AwaitsReread: true}, s.RuleChangeOf(&model.CheckpointRow{Settings: former.Values(), Position: 1}, now))
}

func TestWhichProfilesChangeTheRules(t *testing.T) {
	row := &model.CheckpointRow{Settings: settingsWith(t, "extends: built-in").Values(), Position: 1}
	for profile, want := range map[string]bool{
		"extends: built-in":        false,
		"protect: {DELIVERED: 6h}": false,
		"successful: [DELIVERING]": true,
		"returns: [RETURNED]":      true,
	} {
		require.Equal(t, want, settingsWith(t, profile).ChangesRulesOf(row), profile)
	}
}

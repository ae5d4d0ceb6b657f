package counting_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
)

func TestTheUpgradeOfATableIsTheLatestAndAwaitsRereadInAnyPartition(t *testing.T) {
	earlier := &model.CheckpointRow{Described: counting.Upgrade{At: time.Unix(100, 0), AwaitsReread: true}.Describe()}
	later := &model.CheckpointRow{Described: counting.Upgrade{At: time.Unix(200, 0)}.Describe()}
	want := counting.Upgrade{At: time.Unix(200, 0), AwaitsReread: true}

	require.Equal(t, want, counting.UpgradeIn(earlier, nil, later))
	require.Equal(t, want, counting.UpgradeIn(later, nil, earlier))
}

func TestOnlyAPartitionThatHasReadRecordsHasAnUpgrade(t *testing.T) {
	s, former, now := counting.DefaultSettings(), counting.DefaultSettings(), time.Unix(100, 0)
	former.Lacks = counting.OverruledEvents

	require.Zero(t, s.UpgradeOf(&model.CheckpointRow{Settings: former.Values()}, now))
	require.Equal(t, counting.Upgrade{At: now, AwaitsReread: true}, s.UpgradeOf(&model.CheckpointRow{Settings: former.Values(), Position: 1}, now))
}

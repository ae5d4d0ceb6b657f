package hanging

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/txn"
)

func TestOnlyATransactionThatNoCoordinatorWillEndIsAbandoned(t *testing.T) {
	began := func(second int64) txn.Status {
		return txn.Status{Identity: txn.Identity{ID: 7}, Began: time.Unix(second, 0)}
	}
	unfinished := []unfinishedTransaction{{began(2), "group/one", map[string][]int32{"table": {1}}}}
	same, earlier := map[string]txn.Status{"group/one": began(2)}, map[string]txn.Status{"group/one": began(1)}
	type verdict struct{ abandoned, inProgress bool }
	for name, c := range map[string]struct {
		open   Transaction
		before map[string]txn.Status
		want   verdict
	}{
		"a slow transaction":           {Transaction{Topic: "table", Partition: 1, Producer: 7}, same, verdict{inProgress: true}},
		"perhaps that one":             {Transaction{Topic: "table", Partition: 1, Producer: UnknownProducer}, same, verdict{inProgress: true}},
		"its offsets":                  {Transaction{Group: "group"}, same, verdict{inProgress: true}},
		"the producer has moved on":    {Transaction{Topic: "table", Partition: 1, Producer: 7}, earlier, verdict{abandoned: true}},
		"too early to tell":            {Transaction{Topic: "table", Partition: 1, Producer: 7}, nil, verdict{}},
		"another producer":             {Transaction{Topic: "table", Partition: 1, Producer: 8}, nil, verdict{abandoned: true}},
		"another partition":            {Transaction{Topic: "table", Partition: 0, Producer: 7}, same, verdict{abandoned: true}},
		"the offsets of another group": {Transaction{Group: "gr"}, same, verdict{abandoned: true}},
	} {
		s := Suspect{Transaction: c.open}
		s.classify(unfinished, c.before)
		require.Equal(t, c.want, verdict{s.Abandoned, s.InProgress}, name)
	}
}

//go:build e2e

package upgrade_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// figures has the counts that are not zero: those of each status, and stuck, overdue, on_time and late.
type figures map[string]int64

// countingByStore has the flags of a replica for figuresByStore.
var countingByStore = []string{"--allow-unsafe", "--dimensions=store_id", "--stuck-after=3h"}

// figuresByStore returns the counts of each store_id, and requires that no delivery is without one.
func figuresByStore(t *testing.T, r *replica.Replica) map[string]figures {
	t.Helper()
	all, ofStores := map[string]figures{}, figures{}
	response := gjson.ParseBytes(harness.AwaitResponse(t, r, "counts?by=store_id&stuck=true&promises=true"))
	for _, group := range response.Get("groups").Array() {
		counts := figuresOf(group)
		all[group.Get("store_id").String()] = counts
		for name, n := range counts {
			ofStores[name] += n
		}
	}
	require.Equal(t, figuresOf(response), ofStores, "the totals of replica %s", r.Name)
	return all
}

// figuresOf reads the totals or a group of a response with stuck=true and promises=true.
func figuresOf(counts gjson.Result) figures {
	all := figures{"stuck": counts.Get("stuck_total").Int()}
	for _, kind := range []string{"counts", "closed", "promises.{overdue,on_time,late}"} {
		for name, n := range counts.Get(kind).Map() {
			all[name] = n.Int()
		}
	}
	return harness.NonZero(all)
}

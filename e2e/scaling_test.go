//go:build e2e

package e2e_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/guide"
	"deliverystat/e2e/kafka"
)

// The replicas of docs/how-it-works/scaling.md: the one with the role counts is exact without any row, and names the role that has them.
func TestACountsReplicaIsExactWithoutRows(t *testing.T) {
	t.Parallel()
	examples, err := guide.Examples("../docs/how-it-works/scaling.md", "roles")
	require.NoError(t, err)
	roles := func(line int) string {
		return strings.Fields(strings.Split(strings.TrimSpace(examples[0]), "\n")[line])[2]
	}
	d := install(t)
	processors, counts := d.serve("processors", roles(0)), d.serve("counts", roles(1))

	truth := d.simulate("--events=2000", "--deliveries=400", "--seed=5", "--duplicates=0.1", "--out-of-order=0.1").wait(t)

	waitReady(t, processors, counts)
	d.requireExact(truth, counts)
	stores, err := filepath.Glob(filepath.Join(counts.StateDir(), "tables", "*"))
	require.NoError(t, err)
	require.Len(t, stores, 1)
	require.Equal(t, d.topic("count-per-status-table.0"), filepath.Base(stores[0]))
	for _, query := range []string{"stuck=true", "durations=true", "promises=true"} {
		_, err = counts.Counts(t.Context(), query)
		require.ErrorContains(t, err, "api-role-required")
	}
	_, err = counts.Delivery(t.Context(), "D-1")
	require.ErrorContains(t, err, "api-role-required")
}

func TestTheBoardOfACountsReplicaNamesTheRoleThatHasTheRest(t *testing.T) {
	beforeRelease(t, "TestACountsReplicaIsExactWithoutRows")
	d := install(t)
	r := d.serve("one", "--roles=processors,counts", "--dimensions=region,service")
	d.produce(d.record("D-1", "CREATED", 0))
	waitReady(t, r)

	page := openBoard(t, r, "?lang=en")

	waitShown(t, page, "that it is current", isCurrent)
	waitText(t, page, "total", "1")
	waitText(t, page, "counts-only", "a replica with the role api")
	waitValue(t, page, `["counts-only", "live-card", "alarm", "promises", "overview", "list-card", "search"]
		.filter((id) => document.getElementById(id).checkVisibility()).join()`, "counts-only,live-card")

	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&region=a&service=b"))
	waitValue(t, page, `String(document.querySelector(".freshness").innerText.includes("role api"))`, "true")
}

func TestTheBoardNamesADimensionThatHoldsAnID(t *testing.T) {
	beforeRelease(t, "TestADimensionWithTooManyValuesWarnsOnlyWhereItIsGroupedBy in api")
	d := install(t)
	r := d.serve("one", "--dimensions=store_id")
	records := make([]kafka.Record, 100_001)
	for i := range records {
		id := fmt.Sprint("D-", i)
		records[i] = d.record(id, "CREATED", 0)
		records[i].Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":"CREATED","occurred_at":%d,"store_id":%[1]q}`, id, start.UnixMilli())
	}
	d.produce(records...)
	waitReady(t, r)
	d.countsAtEnd(r)

	page := openBoard(t, r, "?lang=en&overview=1")

	waitText(t, page, "total", "100,001")
	waitText(t, page, "overview-why", "probably holds an ID")
	waitValue(t, page, `String(document.getElementById("warnings").hidden)`, "true")
}

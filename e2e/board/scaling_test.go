//go:build e2e

package board_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

func TestTheBoardOfACountsReplicaNamesTheRoleThatHasTheRest(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--roles=processors,counts", "--dimensions=region,service")
	d.Produce(d.Record("D-1", "CREATED", 0))
	harness.AwaitReady(t, r)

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
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=store_id")
	records := make([]kafka.Record, 100_001)
	for i := range records {
		id := fmt.Sprint("D-", i)
		records[i] = d.Record(id, "CREATED", 0)
		records[i].Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":"CREATED","occurred_at":%d,"store_id":%[1]q}`, id, harness.BaseTime.UnixMilli())
	}
	d.Produce(records...)
	harness.AwaitReady(t, r)
	d.CountsAtEnd(r)

	page := openBoard(t, r, "?lang=en&overview=1")

	waitText(t, page, "total", "100,001")
	waitText(t, page, "overview-why", "probably holds an ID")
	waitValue(t, page, `String(document.getElementById("warnings").hidden)`, "true")
}

package reconcile_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestTheJobKeepsWaitingParcelsLive(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	require.Zero(t, clitest.Invoke(t, "topics", "create", "--kafka-brokers="+address, "--partitions=1", "--replication-factor=1", "--notify").Code)
	s := clitest.ServeInstalled(t, address, "--notify", "--notify-delay=0s")
	export := clitest.ExportHeader
	for _, parcel := range []struct {
		id  string
		ago time.Duration
	}{{"older", 12 * clitest.Day}, {"abandoned", 7*clitest.Day + time.Hour}, {"nearly", 7*clitest.Day - time.Hour}} {
		clitest.Send(t, s.Address, clitest.OldEvent(parcel.id, "PICKED_UP", parcel.ago))
		export += clitest.ExportRow(parcel.id, "PICKED_UP", parcel.ago)
	}
	clitest.Send(t, s.Address, clitest.Event("today", "CREATED", time.Minute))
	export += clitest.ExportRow("today", "CREATED", time.Minute)

	record(t, s, export, 0)
	awaitMember(t, s, "/v1/counts", "[live,as_of.comparison]", `[2,{"differences":2,"overdue":false}]`)
	require.Equal(t, 1, s.Reconcile(t, export, "--as-of=now").Code)
	repaired := gjson.Parse(record(t, s, export, 0, "--repair", "--output=json").Stdout)

	require.JSONEq(t, "[1,[true,true]]", repaired.Get("[kept_live,differences.#.corrected]").Raw)
	awaitMember(t, s, "/v1/counts", "[live,counts.PICKED_UP]", "[4,3]")
	since := gjson.Parse(`"` + s.DeliveryField(t, "older", "since") + `"`).Time()
	require.WithinDuration(t, time.Now().Add(-12*clitest.Day), since, time.Hour)
	again := gjson.Parse(record(t, s, export, 0, "--repair", "--output=json").Stdout)
	require.JSONEq(t, "[0,[]]", again.Get("[kept_live,differences]").Raw)
	s.RequireVerified(t)

	clitest.Eventually(t, "the revived parcels are stuck, which is no news", func() (string, bool) {
		raised := s.Values(t, "delivery-notifications")
		got := raised.Get(`#(delivery.delivery_id=="older")#.backdated|@reverse|0`).Raw +
			raised.Get(`#(delivery.delivery_id=="abandoned")#.backdated|@reverse|0`).Raw
		return raised.Raw, got == "truetrue"
	})
}

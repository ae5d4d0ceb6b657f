package reconcile_test

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

const closingsHeader = "delivery_id,status,updated_at,attr_courier,closed_at\n"

func (f *fleet) closedRow(id string, minute int, courier string) string {
	return f.row(id, "DELIVERED", minute, courier, f.at(minute).Format(time.RFC3339))
}

// A consumer that acts on the first summary must not pay the former courier.
func TestTheSummaryOfARepairedClosingHasTheExportedCourier(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, runs := range map[string][][]string{
		"repair": {{"--repair"}}, "apply": {{"--apply"}}, "job": {{"--repair", "--record=15m"}, {"--repair", "--record=15m"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, clitest.ServeFor(t, "1"))
			clitest.Send(t, f.Address, f.event("reassigned", "ASSIGNED", 1, "Kim"), f.event("released", "ASSIGNED", 1, "Kim"),
				f.event("undated", "ASSIGNED", 1, "Kim"), f.event("live", "ASSIGNED", 1, "Kim"))
			f.reconcile(fleetHeader+f.row("undated", "ASSIGNED", 1, "Park"), "--repair", "--partial")
			export := closingsHeader + f.closedRow("reassigned", 10, "Lee") + f.closedRow("released", 10, "") +
				f.closedRow("unseen", 10, "Ahn") + f.row("undated", "DELIVERED", 10, "Ahn", "") + f.row("live", "ASSIGNED", 1, "Kim", "")

			for _, flags := range runs {
				f.reconcile(export, flags...)
			}

			f.AwaitSummarized(t, "attributes.courier", map[string]string{"reassigned": "Lee", "released": "Kim", "unseen": "Ahn", "undated": "Ahn"})
			f.RequireVerified(t)
		})
	}
}

func TestAClosingOfTheJobTakesNoValueFromADisputedColumn(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	clitest.Send(t, f.Address, f.event("ended", "ASSIGNED", 1, "Kim"), f.event("live", "ASSIGNED", 1, "Kim"))
	withIDs := closingsHeader + f.closedRow("ended", 10, "17") + f.row("live", "ASSIGNED", 1, "17", "")

	f.job(withIDs)
	f.job(withIDs)

	f.AwaitSummarized(t, "attributes.courier", map[string]string{"ended": "Kim"})
}

func TestTheRowOfAnEarlierDeliveryGivesNoCourierToALaterOneWithItsID(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const threeDaysAgo = -3 * 24 * 60
	f := newFleet(t, clitest.ServeFor(t, "1"))
	clitest.Send(t, f.Address, f.event("reused", "CREATED", 1, ""), f.event("reused", "DELIVERED", 10, ""), f.event("newest", "ASSIGNED", 90, "Lee"))
	export := closingsHeader + f.closedRow("reused", threeDaysAgo, "Kim") + f.row("newest", "ASSIGNED", 90, "Lee", "")

	got := f.Reconcile(t, export, f.profile, "--as-of=now", "--output=json", "--repair")

	require.Equal(t, 1, got.Code, "the export lacks the later delivery")
	require.Equal(t, "[0,0,[1,0,0,0]]", figures(gjson.Parse(got.Stdout)))
	f.AwaitSummarized(t, "attributes.courier", map[string]string{"reused": "-"})
}

// Only the assignments name the courier, and the closings have arrived.
func TestALostAssignmentIsRepairedAfterTheClosing(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	clitest.Send(t, f.Address, f.event("reassigned", "ASSIGNED", 1, "Kim"), f.event("same", "ASSIGNED", 1, "Kim"),
		f.event("released", "ASSIGNED", 1, "Kim"), f.event("named", "DELIVERED", 10, "Kim"))
	export := closingsHeader + f.closedRow("named", 10, "Lee")
	for id, courier := range map[string]string{"reassigned": "Lee", "same": "Kim", "released": "", "unassigned": "Ahn"} {
		clitest.Send(t, f.Address, f.event(id, "DELIVERED", 10, ""))
		export += f.closedRow(id, 10, courier)
	}

	require.Equal(t, "[1,1,[1,1,1,0]]", figures(f.job(export)))
	second := f.job(export)
	require.Equal(t, "[0,1,[2,0,1,0]]", figures(second))
	require.Contains(t, second.Get("attributes.advice").Raw, "the closing event has another courier than the export in 1 delivery, such as named;")

	f.AwaitSummarized(t, "attributes.courier",
		map[string]string{"reassigned": "Kim Lee", "unassigned": "- Ahn", "same": "Kim", "released": "Kim", "named": "Kim"})
	require.Contains(t, clitest.Invoke(t, "explain", f.Broker, "reassigned").Stdout, `has found courier="Lee" in the export`)
	f.RequireVerified(t)
}

func TestTheCourierOfAnOverruledScanIsRepaired(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	path := filepath.Join(t.TempDir(), "profile.yaml")
	clitest.WriteFile(t, path, "name: scans\nprotect: {DELIVERED: 6h}\n")
	f := newFleet(t, clitest.ServeFor(t, "1", "--profile="+path))
	clitest.Send(t, f.Address, f.event("scanned", "DELIVERED", 10, ""), f.event("scanned", "DELIVERING", 70, "Depot")) // it supplies what the delivery lacks
	f.awaitCouriers(map[string]string{"scanned": "Depot"})
	clitest.Send(t, f.Address, f.event("newest", "ASSIGNED", 90, "Lee"))

	f.reconcile(closingsHeader+f.closedRow("scanned", 10, "Kim")+f.row("newest", "ASSIGNED", 90, "Lee", ""), "--repair")

	f.awaitCouriers(map[string]string{"scanned": "Kim"})
}

func TestClosedDeliveriesDoNotVouchForAMistakeInAllLiveRows(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	var events []clitest.Record
	export := closingsHeader
	for i := range 40 {
		events = append(events, f.event(fmt.Sprint("closed", i), "DELIVERED", 1, "Kim"))
		export += f.closedRow(fmt.Sprint("closed", i), 1, "Kim")
	}
	for i := range 10 {
		events = append(events, f.event(fmt.Sprint("live", i), "ASSIGNED", 1, "Kim"))
		export += f.row(fmt.Sprint("live", i), "ASSIGNED", 1, "Lee", "")
	}
	clitest.Send(t, f.Address, events...)
	f.job(export)

	require.Equal(t, "[10,0,[40,0,10,0]]", figures(f.job(export)))
	listed := listFromFile(t, f.Served, export, f.profile, "--as-of=now")
	require.Contains(t, listed, "Caution: --repair would write attr_courier")
	require.Regexp(t, `Caution: .*if the profile reads the wrong field, .*run deliverystat reread\.\n`, listed)
	require.NotContains(t, listed, "run: ")
}

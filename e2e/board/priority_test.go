//go:build e2e

package board_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// The deliveries of serveEvening that are in trouble, in the order of the list.
const (
	withoutCourier = "D-20261230-010201"
	justLate       = "D-20261230-010202"
	longLate       = "D-20261230-010203"
)

// serveEvening starts a replica with 200 deliveries on schedule, about 40 of them near their promise, and three in trouble.
// All times are ten times those of a meal, so that no delivery becomes late during a test.
func serveEvening(d *harness.Deployment) *replica.Replica {
	d.T.Helper()
	r := d.Serve("one", harness.DeskFlags(d.T)[0], "--dimensions=region,service", "--stuck-after=300m")
	harness.AwaitReady(d.T, r)
	d.MustRun([]string{"rules", "set", "at-risk-within", "all=100m"})
	var events []kafka.Record
	order := func(id string, age int) {
		events = append(events, d.RecordWith(id, "CREATED", -age, "promised_by", d.MinutesOn(400-age),
			"region", "gyeonggi", "service", "courier-a", "order_id", "O-"+id[len(id)-5:]))
	}
	for i := range 200 {
		id, age := fmt.Sprintf("D-20261230-01%04d", i+1), 370*(i+1)/200
		order(id, age)
		if age > 190 {
			events = append(events, d.RecordWith(id, "DELIVERING", 190-age))
		}
	}
	order(withoutCourier, 350)
	order(justLate, 650)
	order(longLate, 900)
	d.Produce(append(events, d.RecordWith(justLate, "DELIVERING", -100), d.RecordWith(longLate, "PICKUP_REQUESTED", -800))...)
	return r
}

func TestTroubleComesFirstOnTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := serveEvening(d)
	page := openQueue(t, r, "of-kim")
	const trouble = withoutCourier + "," + justLate + "," + longLate
	waitValue(t, page, texts("#total, #stuck-total, #overdue-total"), "203|2|2")

	t.Run("the three in trouble are red and first, and the others amber", func(t *testing.T) {
		waitValue(t, page, listedIDs+".slice(0, 4)", trouble+",D-20261230-010200")
		waitValue(t, page, redIDs, trouble)
		waitValue(t, page, amberIDs+".length >= 38 && "+listedIDs+".length - "+amberIDs+".length", "3")
	})
	t.Run("the card leads to the longest wait", func(t *testing.T) {
		waitText(t, page, "longest", "longest: 8 h")
		mouseClick(t, page, "#stuck-total", false)
		waitValue(t, page, listedIDs, longLate+","+withoutCourier)
		mouseClick(t, page, "#longest button", false)
		waitValue(t, page, openID, longLate)
	})
	t.Run("a wall has all columns, whole IDs, and names", func(t *testing.T) {
		claimAs(t, r, "kim", justLate)
		require.NoError(t, page.Size(1920, 1080))
		require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&wall=1"))
		waitValue(t, page, texts("#list [data-id="+justLate+"] .taken"), "kim")
		inEachFont(t, page, func(string) {
			waitValue(t, page, visibleColumns, allColumns["en"])
			waitValue(t, page, cutTexts, "")
		})
	})
	t.Run("a board without write access says so", func(t *testing.T) {
		require.NoError(t, page.Before(`sessionStorage.setItem("token", "of-the-wall");`))
		require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en"))
		click(t, page, "#read-only")
		waitValue(t, page, visibleText("#read-only-why"), readOnlyText+"“this token is read-only: its line in the token file must be TOKEN NAME write”.")
	})
	require.Empty(t, page.Problems())
}

const readOnlyText = "This board is read-only: you cannot claim deliveries or change thresholds. To get write access, send this to your platform team: "

// visibleText is a script for the text of an element, or false if it is not displayed.
func visibleText(selector string) string {
	return fmt.Sprintf(`((e) => e.checkVisibility() && e.textContent)(document.querySelector(%q))`, selector)
}

// A first deployment has neither tokens nor claims.
func TestABoardWithoutTokensSaysThatItIsReadOnly(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--stuck-after=5h")
	harness.AwaitReady(t, r)
	produceStuck(d, 1)
	page := openBoard(t, r, "?lang=en&delivery=S-01")
	const want = readOnlyText + "“writes require --api-token-file, with lines such as TOKEN NAME write”."

	waitValue(t, page, visibleText("#taking-not"), want)
	requireAccessible(t, page)
	require.NoError(t, page.Screenshot("read-only-panel"))
	mouseClick(t, page, "#read-only", false)
	waitValue(t, page, visibleText("#read-only-why"), want)
	require.NoError(t, page.Screenshot("read-only"))
	requireAccessible(t, page)
	press(t, page, escape)
	mouseClick(t, page, "#limits-button", false)
	waitValue(t, page, visibleText("#limits-not"), want)
	require.Empty(t, page.Problems())
}

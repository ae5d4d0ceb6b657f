package proposal_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
	"deliverystat/operations/setup/proposal"
)

// shopAndCarrier has an outbox that is keyed by the order number, and a carrier's scans that are keyed by the tracking
// number. Each argument has further members of the records of that topic.
func shopAndCarrier(deliveries int, order, scan string) (records []samples.Record, last []int) {
	outbox := `shop.outbox {` + order + `"status":"#S","at":"#T"}`
	scans := `carrier.scans {` + scan + `"scanCode":"#S","scanTime":"#T"}`
	l := layout{deliveries: deliveries, key: "#D", records: []string{outbox, outbox, scans, scans, outbox}}
	records, last = l.publish()
	for i, r := range records {
		records[i].Key = fmt.Append(nil, map[string]string{"shop.outbox": "W", "carrier.scans": "TR"}[r.Topic], string(r.Key))
	}
	return records, last
}

func requireOneIDForBothTopics(t *testing.T, deliveries int, order, scan, want string) {
	t.Helper()
	records, last := shopAndCarrier(deliveries, order, scan)

	p := proposeForTopics(t, records, nil)

	require.False(t, p.InDoubt, p.YAML)
	require.Contains(t, p.Assumed, "delivery_id: "+want)
	require.Regexp(t, `occurred_at: \[(at, scanTime|scanTime, at)\]`, p.YAML)
	requireLastSteps(t, p, records, last)
	given, err := proposal.ParseGiven([]byte(p.YAML))
	require.NoError(t, err)
	require.Equal(t, p.Profile.Describe(), proposeForTopics(t, records, given).Profile.Describe())
}

func TestTheCarriersReferenceIsTheIDOfItsScans(t *testing.T) {
	for name, c := range map[string]struct{ order, scan, want string }{
		"only keys":           {``, `"customerRef":"W#D",`, "[customerRef, $key]"},
		"an order number":     {`"orderNo":"W#D",`, `"customerRef":"W#D",`, "[orderNo, customerRef]"},
		"a tracking number":   {`"orderNo":"W#D",`, `"trackingNumber":"TR#D","customerRef":"W#D",`, "[orderNo, customerRef]"},
		"one name for two":    {`"parcelId":"W#D",`, `"parcelId":"TR#D","shipperReference":"W#D",`, "[shipperReference, parcelId]"},
		"a name without hint": {`"id":"W#D",`, `"trackingNumber":"TR#D","auftrag":"W#D",`, "[id, auftrag]"},
	} {
		t.Run(name, func(t *testing.T) { requireOneIDForBothTopics(t, 0, c.order, c.scan, c.want) })
	}
}

func TestTheCarriersReferenceIsFoundInLargeTopics(t *testing.T) {
	testtier.Slow(t)
	requireOneIDForBothTopics(t, 11_000, `"orderNo":"W#D",`, `"trackingNumber":"TR#D","customerRef":"W#D",`, "[orderNo, customerRef]")
}

func TestAReferenceThatIsNotOneToOneStopsTheProposal(t *testing.T) {
	records, _ := shopAndCarrier(0, ``, `"customerRef":"W#D",`)
	for _, r := range slices.Clone(records) {
		if r.Topic == "carrier.scans" && strings.HasSuffix(string(r.Key), "0") {
			r.Key = fmt.Append(nil, string(r.Key), "b") // a second parcel of the order
			records = slices.Insert(records, 0, r)
		}
	}

	p := proposeForTopics(t, records, nil)

	require.True(t, p.InDoubt, p.YAML)
	require.Contains(t, strings.Join(p.Questions, "\n"), "Of 98 values of customerRef, 11 have several parcels, so with that ID the latest scan "+
		"of any parcel would decide the status of its order. To count the parcels, read topic carrier.scans alone, and set delivery_id: $key, with order_id: customerRef.")
}

func TestNumbersThatOverlapByChanceLinkNoTopics(t *testing.T) {
	for name, c := range map[string]struct{ first, second string }{
		"a customer":            {`"orderId":#D`, `"orderId":9#D,"customerId":#D`},
		"a weight":              {`"orderId":#D`, `"orderId":9#D,"grams":#D`},
		"both have the invoice": {`"orderId":#D,"invoiceNo":7#D`, `"orderId":9#D,"invoiceNo":#D`},
	} {
		t.Run(name, func(t *testing.T) {
			l := layout{records: []string{`de {` + c.first + `,"status":"#S","at":"#T"}` + "\n" + `fr {` + c.second + `,"status":"#S","at":"#T"}`}}
			records, last := l.publish()
			given, err := proposal.ParseGiven([]byte("event: {status: status}"))
			require.NoError(t, err)

			p := proposeForTopics(t, records, given)

			require.False(t, p.InDoubt, p.YAML)
			requireLastSteps(t, p, records, append(last, last...))
		})
	}
}

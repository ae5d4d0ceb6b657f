package proposal_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
	"deliverystat/operations/setup/proposal"
)

// Histories of an order. Each event is PART:STATUS, and a "+" joins events of the same time.
const (
	oneParcel  = "a:LABELLED a:AT_HUB a:ON_VAN a:DELIVERED"
	twoParcels = "a:LABELLED b:LABELLED a:AT_HUB b:AT_HUB a:ON_VAN a:DELIVERED b:ON_VAN b:DELIVERED"
)

// publishOrders returns the events of n orders, with the part in the field barcode. The newest orders are unfinished.
func publishOrders(n int, history func(order int) string) (records []samples.Record) {
	start := time.Date(2026, 12, 7, 8, 0, 0, 0, time.UTC)
	for order := range n {
		steps := strings.Fields(history(order))
		for i, step := range steps[:min(len(steps), 1+(n-order)/4)] {
			at := start.Add(time.Duration(order+4*i) * time.Minute)
			for event := range strings.SplitSeq(step, "+") {
				part, status, _ := strings.Cut(event, ":")
				records = append(records, samples.Record{Topic: "t", Time: at.UnixNano(), Value: fmt.Appendf(nil,
					`{"order_id":"O%d","barcode":"X%[1]d%s","status":%q,"at":%q}`, order, part, status, at.Format(time.RFC3339))})
			}
		}
	}
	return records
}

func TestOnlyPartsWithTheirOwnLifecycleAreParcels(t *testing.T) {
	for name, c := range map[string]struct {
		history    string
		every      int // the other orders have one parcel
		deliveries int // 0 if the proposal must stop
	}{
		"some orders have two": {twoParcels, 10, 110},
		"all orders have three": {
			"a:LABELLED+b:LABELLED+c:LABELLED a:AT_HUB a:ON_VAN b:AT_HUB b:ON_VAN c:AT_HUB a:DELIVERED c:ON_VAN b:DELIVERED c:DELIVERED", 1, 300,
		},
		"parcels or order lines": {"a:LABELLED+b:LABELLED a:AT_HUB+b:AT_HUB a:ON_VAN+b:ON_VAN a:DELIVERED+b:DELIVERED", 5, 0},
		"an event ID":            {"a:LABELLED b:LABELLED c:AT_HUB d:ON_VAN e:DELIVERED f:DELIVERED", 1, 100},
		"another courier":        {"a:LABELLED a:AT_HUB a:ON_VAN b:AT_HUB b:ON_VAN b:DELIVERED", 5, 100},
		"a retry":                {"a:LABELLED a:ON_VAN a:FAILED b:LABELLED b:ON_VAN b:DELIVERED", 5, 100},
		"a failed retry":         {"a:LABELLED a:ON_VAN a:FAILED b:LABELLED b:ON_VAN b:FAILED", 5, 100},
	} {
		t.Run(name, func(t *testing.T) {
			p := proposeForTopics(t, publishOrders(100, func(order int) string {
				if order%c.every == 0 {
					return c.history
				}
				return oneParcel
			}), nil)

			require.Equal(t, c.deliveries == 0, p.InDoubt, p.YAML)
			require.Equal(t, c.deliveries, p.Deliveries, p.YAML)
			require.Contains(t, p.YAML, " 0 ignored")
		})
	}
}

func TestParcelsAreFoundInALargeTopic(t *testing.T) {
	testtier.Slow(t)
	for _, firstDivided := range []int{0, 3000} {
		p := proposeForTopics(t, publishOrders(20_000, func(order int) string {
			if order >= firstDivided && order%300 == 0 {
				return twoParcels
			}
			return oneParcel
		}), nil)

		require.False(t, p.InDoubt, p.YAML)
		require.Contains(t, p.Assumed, "delivery_id: barcode")
	}
}

// scanTopics has three topics with different fields. scanID is the JSON member with the ID of a scan.
func scanTopics(scanID string) layout {
	scan := `px-scans {` + scanID + `,"scan":{"code":"#S","ts":"#T"},"scanner":"H#V"}`
	return layout{statuses: "LABELLED AT_HUB ON_VAN DELIVERED CANCELLED", records: []string{
		`px-labelled {"parcelNo":"PX#D","printedAt":"#T"}`, scan, scan, `px-outcomes {"parcel":{"no":"PX#D"},"outcome":"#S","at":"#T"}`,
	}}
}

func lateTracking(booking string) []string {
	early := `t {"booking":` + booking + `,"tracking_number":null,"status":"#S","at":"#T"}`
	return []string{early, strings.Replace(early, "null", `"T#D"`, 1)}
}

func TestAnIDIsFoundByItsValues(t *testing.T) {
	requireRightAtOnce(t, map[string]layout{
		"parcels of an order":        {asks: "set delivery_id: order_id", records: []string{`t {"order_id":#O,"colli":"C#D","status":"#S","at":"#T"}`}},
		"a barcode in one topic":     scanTopics(`"barcode":"PX#D"`),
		"a nested name in one topic": scanTopics(`"read":{"colli":"PX#D"}`),
		"a late tracking number":     {assumes: "delivery_id: booking", records: lateTracking(`"B#D"`)},
	})
}

func TestGivenIDsRevealTheStatusOfEachTopic(t *testing.T) {
	records, last := new(scanTopics(`"barcode":"PX#D"`)).publish()
	given, err := proposal.ParseGiven([]byte("event: {delivery_id: [parcelNo, barcode, parcel.no]}"))
	require.NoError(t, err)

	p := proposeForTopics(t, records, given)

	require.False(t, p.InDoubt, p.YAML)
	requireLastSteps(t, p, records, last)
}

func TestValuesThatLeaveTheCountsOpenStopTheProposal(t *testing.T) {
	const created, ended = `created {"parcelNo":#D,"at":"#T"}`, `#S {"parcelNo":#D,"at":"#T"}`
	const shortID = `scans {"colli":#D,"at":"#T"}`
	const loop = `scans {"parcelNo":#D,"code":"IN","at":"#T"}` + "\n" + `scans {"parcelNo":#D,"code":"OUT","at":"#T"}`
	for question, records := range map[string][]string{
		"set delivery_id: barcode":                       {`t {"shipment_id":#O,"barcode":"C#D","status":"#S","at":"#T"}`},
		"Should delivery_id be tracking_number":          lateTracking(`"B#O"`),
		"booking is not named like the ID of a delivery": lateTracking("#D"),
		"topic scans have no parcelNo":                   {created, shortID, shortID, ended},
		"Or is the status of that topic in code":         {created, loop, loop, ended},
	} {
		t.Run(question, func(t *testing.T) {
			published, _ := (&layout{records: records}).publish()

			p := proposeForTopics(t, published, nil)

			require.True(t, p.InDoubt, p.YAML)
			require.Contains(t, strings.Join(p.Questions, "\n"), question)
		})
	}
}

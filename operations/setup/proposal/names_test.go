package proposal_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// funnel returns four deliveries in each of the first steps, and twelve in the last.
func funnel(steps ...string) (paths []string) {
	for i := range steps {
		paths = append(paths, repeat(4, strings.Join(steps[:i+1], " "))...)
	}
	return repeat(8, strings.Join(steps, " "), paths...)
}

func TestAStatusThatIsNamedLikeNoiseNeedsTheBehaviorToo(t *testing.T) {
	const template = `{"order_id":"O#D","status":"#S","at":"#T"}`
	for name, c := range map[string]struct {
		paths []string
		want  string
	}{
		"a step":                              {funnel("placed", "payment_settled", "shipped", "delivered"), "live: PLACED 4, PAYMENT_SETTLED 4, SHIPPED 4; closed: DELIVERED 12"},
		"a step after one of an unknown name": {funnel("neu", "invoiced", "shipped", "delivered"), "live: NEU 4, INVOICED 4, SHIPPED 4; closed: DELIVERED 12"},
		"after the closing":                   {repeat(3, "placed delivered rated", funnel("placed", "delivered")...), "live: PLACED 4; closed: DELIVERED 15"},
		"after an unknown end":                {repeat(3, "placed signed rated", funnel("placed", "signed")...), "live: PLACED 4; closed: SIGNED 15"},
		"repeated in one place":               {repeat(3, "placed gps gps gps", funnel("placed", "delivered")...), "live: PLACED 7; closed: DELIVERED 12"},
	} {
		t.Run(name, func(t *testing.T) {
			require.Contains(t, usable(t, journeys(c.paths, template)).YAML, c.want+"\n")
		})
	}
	file := journeys(funnel("placed", "payment_settled", "shipped", "delivered"), template)
	require.Contains(t, usable(t, file+file).YAML, "PAYMENT_SETTLED 4,", "duplicates are no repeats")
}

func TestAFieldCalledNameCanBeTheID(t *testing.T) {
	paths := funnel("Draft", "Packing", "Shipping", "Completed")
	for template, want := range map[string]string{
		`{"name":"DN-#D","customer":"Shop #O","status":"#S","modified":"#T"}`:                                                  "name",
		`{"doc":{"name":"DN-#D","customer":"Shop #O","status":"#S","modified":"#T"}}`:                                          "doc.name",
		`{"customer":{"name":"C-#D"},"recipient_name":"R-#D","sendung":"S-#D","status":"#S","modified":"#T","placed_at":"#B"}`: "sendung",
	} {
		p := usable(t, journeys(paths, template))
		require.Contains(t, p.Assumed, "delivery_id: "+want)
		require.Contains(t, p.YAML, "live: DRAFT 4, PACKING 4, SHIPPING 4; closed: COMPLETED 12\n")
	}
}

func TestAStatusInAListOfOneBeatsAProvince(t *testing.T) {
	paths, provinces := funnel("X3/?", "AF/?", "X1/?", "D1/?"), []string{"TX", "KS", "OK", "NE", "CO"}
	for i := range paths {
		for step := range 4 {
			paths[i] = strings.Replace(paths[i], "?", provinces[(i*(step+1)+step)%len(provinces)], 1)
		}
	}
	file := journeys(paths, `{"shipment_id":"L#D","sent_at":"#T","details":[{"status_code_01":"#S"}],"place":{"state_code_02":"#P"}}`)

	require.Contains(t, proposeForFile(t, file), "live: X3 4, AF 4, X1 4; closed: D1 12\n")
}

func TestASecondTimeFillsTheGapsOfTheFirst(t *testing.T) {
	paths := funnel("created", "assigned", "picked_up", "delivered")
	event := func(time string) string { return `{"order_id":"F#D","status":"#S","` + time + `":"#T"}` }
	for _, templates := range [][]string{
		{event("timestamp"), event("staff_time")},
		{event("timestamp"), event("staff_time"), event("staff_time"), event("timestamp")},
	} {
		p := usable(t, journeys(paths, templates...))
		require.Contains(t, p.Assumed, "occurred_at: [timestamp, staff_time]")
		require.Contains(t, p.YAML, "live: CREATED 4, ASSIGNED 4, PICKED_UP 4; closed: DELIVERED 12\n")
	}
	for _, planned := range []string{"deliver_by", "starts_at", "estimated_at"} {
		text := proposeForFile(t, journeys(paths, event(planned), event("staff_time")))
		require.Contains(t, text, "occurred_at: [staff_time, $record]", planned)
	}
}

func TestAnsweringForOneKindKeepsTheFilterOfAnother(t *testing.T) {
	paths := funnel("created", "dispatched", "in_transit", "delivered")
	const common = `"order_id":"K#D","timestamp":"#T"}`
	file := journeys(paths, `{"event":"order.created",`+common,
		`{"event":"order.status_updated","current_status":"#S",`+common+"\n"+`{"event":"order.updated",`+common)
	first := proposeForFile(t, file)

	again := proposeAgain(t, file, edited(t, first, `^  status: .*`, "  status: [current_status, event]", `^    event: \[.*`, "    event: [order.updated]"))

	require.Regexp(t, `live: ORDER_CREATED 4, DISPATCHED 4, \w+ 4; closed: DELIVERED 12\n`, again)
}

func TestAGivenRecordTimeIsKept(t *testing.T) {
	file := journeys(funnel("packed", "delivered"), `{"topic":"t","partition":0,"offset":#E,"ts":#X,"payload":`+
		`"{\"shipment_id\":\"Z#D\",\"status\":\"#S\",\"scanned_at\":\"#T\"}"}`)

	text := proposeAgain(t, file, "event: {occurred_at: $record}")

	require.Contains(t, text, "  occurred_at: $record\n")
	require.Contains(t, text, "live: PACKED 4; closed: DELIVERED 12\n")

	const inDoubt = "# The delivery ID or the status is in doubt\nevent: {delivery_id: shipment_id, status: status, occurred_at: $record}"
	require.True(t, slices.ContainsFunc(questionsOf(proposeAgain(t, file, inDoubt)), func(question string) bool {
		return strings.Contains(question, "The given occurred_at: $record was not kept, because the sample shows occurred_at: scanned_at.")
	}))
}

func TestTimesWithAZoneProveNothingAboutThoseWithout(t *testing.T) {
	var file strings.Builder
	began := time.Date(2026, 3, 24, 9, 0, 0, 0, time.UTC)
	for i := range 80 {
		at, status := began.Add(time.Duration(i)*time.Minute), []string{"created", "packed", "shipped", "delivered"}[i%4]
		written := at.Format(time.RFC3339)
		if status == "delivered" { // from a carrier in New York
			written = at.Add(-4 * time.Hour).Format(time.DateTime)
		}
		payload := fmt.Sprintf(`{"order_id":"O%d","status":%q,"at":%q}`, i/4, status, written)
		fmt.Fprintf(&file, `{"topic":"t","partition":0,"offset":%d,"ts":%d,"payload":%q}`+"\n", i, at.UnixMilli(), payload)
	}
	require.Contains(t, proposeForFile(t, file.String()), `zone: "-04:00"`)
}

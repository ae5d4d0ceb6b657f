package proposal_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/internal/testtier"
)

const nativeEvent = `{"delivery_id":"D-#D","status":"#S","occurred_at":"#T"}`

func linesOf(file string) []string { return strings.Split(strings.TrimSpace(file), "\n") }

func TestABuiltInStatusInWhichDeliveriesOnlyRestIsAskedAbout(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"PICKED_UP", "pickedUp", "픽업완료"} {
		events := linesOf(journeys(repeat(5, "CREATED "+end, "CREATED", "CREATED CANCELLED"), nativeEvent))
		text := propose(t, events)
		require.Equal(t, []string{"# ? Does " + end + " end a delivery? 0 of 5 moved on from it. If so, add terminal: true, and successful: true for a wanted outcome."}, questionsOf(text))

		ended := strings.Replace(text, "{name: PICKED_UP", "{name: PICKED_UP, terminal: true, successful: true", 1)
		require.Equal(t, "live: CREATED 1; closed: PICKED_UP 5, CANCELLED 1", countWith(t, ended, events))
		// If the sample was only too short, the statuses that it lacks still count.
		later := append(events, `{"delivery_id":"D-3","status":"DELIVERED","occurred_at":"2026-03-24T11:00:00Z"}`, `{"delivery_id":"D-4","status":"IN_TRANSIT","occurred_at":"2026-03-24T11:00:00Z"}`) //nolint:gocritic // a longer copy
		require.Equal(t, "live: CREATED 1, PICKED_UP 3, DELIVERING 1; closed: DELIVERED 1, CANCELLED 1", countWith(t, text, later))
	}
}

func TestAnUnknownEndIsAskedAbout(t *testing.T) {
	t.Parallel()
	events := linesOf(journeys(repeat(12, "CREATED AT_KIOSK", "CREATED ASSIGNED PICKED_UP DELIVERING CANCELLED"), nativeEvent))
	text := propose(t, events)
	require.Contains(t, text, "? Does AT_KIOSK end a delivery? 0 of 12 moved on from it. If not, remove terminal and successful from it.")
	live := strings.Replace(text, "AT_KIOSK, terminal: true, successful: true", "AT_KIOSK", 1)
	require.Equal(t, "live: AT_KIOSK 12; closed: CANCELLED 1", countWith(t, live, events))
}

func TestLongStepsAreNamedWithTheValueToSet(t *testing.T) {
	t.Parallel()
	voyages := func(n int, days func(int) int) (events []string) {
		start := time.Date(2026, 3, 1, 9, 0, 0, 0, time.UTC)
		for d := range n {
			sailed := start.Add(time.Duration(d) * 30 * 24 * time.Hour / time.Duration(n))
			for status, at := range map[string]time.Time{"DELIVERING": sailed, "DELIVERED": sailed.AddDate(0, 0, days(d))} {
				if at.Before(start.AddDate(0, 0, 30)) {
					events = append(events, fmt.Sprintf(`{"delivery_id":"D-%d","status":%q,"occurred_at":%q}`, d, status, at.Format(time.RFC3339)))
				}
			}
		}
		return events
	}
	events := voyages(30, func(int) int { return 12 })
	require.Contains(t, propose(t, events), "#   abandon-after: 18d\n# A rebuild then needs topics with a retention of 19 days.")
	require.Contains(t, propose(t, events), "live: DELIVERING 12;")
	longer := func(s *counting.Settings) { s.AbandonAfter = 18 * 24 * time.Hour }
	require.Contains(t, countWith(t, propose(t, events), events, longer), "live: DELIVERING 12;")

	forgotten := voyages(300, func(d int) int { return max(1, 25-100*d) })
	require.Empty(t, questionsOf(propose(t, forgotten)), "one in 300 is no step")
}

func TestACoarseStatusCountsWhereTheFineOneIsAbsent(t *testing.T) {
	t.Parallel()
	const order = `{"order_no":#D,"at":"#T","order_status":"#S","parcel":{"stage":"#P"}}`
	file := func(paths ...string) string {
		return strings.ReplaceAll(journeys(repeat(4, "new packed shipped/picked_up shipped/delivered", paths...), order), `,"parcel":{"stage":""}`, "")
	}
	text := proposeForFile(t, file("new", "new packed", "new canceled", "new packed shipped/picked_up"))
	require.Contains(t, text, "status: [parcel.stage, order_status]")
	require.Contains(t, text, "live: NEW 1, PACKED 1, PICKED_UP 1; closed: DELIVERED 4, CANCELED 1")
	require.Empty(t, questionsOf(text), text)

	hidden := file("new", "new packed shipped/picked_up canceled/picked_up")
	text = proposeForFile(t, hidden)
	edit := regexp.MustCompile(`\? A record has both "canceled" and "picked_up".* Then set (status: \{.*?\}), add an alias for each pair, such as (".*"), and add any new end to the lifecycle`).FindStringSubmatch(text)
	require.NotNil(t, edit, text)
	edited := strings.Replace(text, "status: [parcel.stage, order_status]", edit[1], 1) +
		"  - {name: CANCELED, terminal: true}\naliases: {'shipped:picked_up': PICKED_UP, 'shipped:delivered': DELIVERED, " + edit[2] + ": CANCELED}\n"
	require.Equal(t, "live: NEW 1; closed: DELIVERED 4, CANCELED 1", countWith(t, edited, linesOf(hidden)), text)
}

func TestNoFilterListsDeliveries(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, n := range []int{4, 7, 12, 20, 40, 58, 90} {
		for _, c := range []struct{ id, header, steps string }{
			{"orderId", "axon-message-type", "com.shop.OrderCreatedEvent com.shop.OrderConfirmedEvent com.shop.OrderShippedEvent com.shop.OrderDeliveredEvent"},
			{"ref", "class", "com.shop.OrderCreatedEvent com.shop.OrderConfirmedEvent com.shop.OrderShippedEvent com.shop.OrderDeliveredEvent"},
			{"auftrag", "x-message-name", "Angelegt Gepackt Unterwegs"},
		} {
			steps := strings.Fields(c.steps)
			paths := repeat(n-2, c.steps, steps[0], steps[0]+" "+steps[1])
			template := fmt.Sprintf(`{"partition":0,"offset":#E,"ts":#X,"headers":[%q,"#S"],"key":"k#D","payload":"{\"%s\":\"k#D\"}"}`, c.header, c.id)
			text := proposeForFile(t, journeys(paths, template))
			require.Contains(t, text, "status: $header."+c.header, text)
			require.Contains(t, text, fmt.Sprintf("records, %d deliveries", n), text)
			require.Contains(t, text, " 0 ignored", text)
		}
	}
}

func TestRowsMayOmitTheirLastCells(t *testing.T) {
	t.Parallel()
	text := proposeForFile(t, "parcel_id,status,updated_at,remark\n"+journeys([]string{"CREATED", "CREATED PICKED_UP", "CREATED PICKED_UP DELIVERED"}, "#D,#S,#T"))
	require.Contains(t, text, "live: CREATED 1, PICKED_UP 1; closed: DELIVERED 1")
}

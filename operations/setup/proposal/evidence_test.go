package proposal_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
)

// journeys renders one delivery for each path, whose steps are separated by spaces. In the template, #D is the
// delivery, #O its order, #S and #P the parts of a step around a slash, #T its time (#L day first, #M month first,
// #X in milliseconds), #B the time of the first step, and #E the number of the event. With two templates, the first
// is that of the first step.
func journeys(paths []string, templates ...string) string {
	var b strings.Builder
	start := time.Date(2026, 3, 24, 9, 0, 0, 0, time.UTC)
	for step := range 8 {
		for d, path := range paths {
			if steps := strings.Fields(path); step < len(steps) {
				status, part, _ := strings.Cut(steps[step], "/")
				began := start.Add(time.Duration(d) * time.Second)
				at := began.Add(time.Duration(step) * 10 * time.Minute)
				b.WriteString(strings.NewReplacer("#D", fmt.Sprint(d+1), "#O", fmt.Sprint(500+d/2), "#S", status, "#P", part, "#T", at.Format(time.RFC3339),
					"#L", at.Format("02/01/2006 15:04"), "#M", at.Format("01-02-2006 15:04"), "#X", fmt.Sprint(at.UnixMilli()), "#B", began.Format(time.RFC3339),
					"#E", fmt.Sprint(100*step+d+1)).Replace(templates[min(step, len(templates)-1)]) + "\n")
			}
		}
	}
	return b.String()
}

func repeat(n int, path string, more ...string) []string {
	for range n {
		more = append(more, path)
	}
	return more
}

func questionsOf(profile string) []string {
	return regexp.MustCompile(`# \? .*`).FindAllString(profile, -1)
}

func TestDecisionsHaveEvidenceOrAQuestion(t *testing.T) {
	testtier.Slow(t)
	const event = `{"parcel_id":#D,"status":"#S","occurred_at":"#T"}`
	const counts = "live: CREATED 1, PICKED_UP 1; closed: DELIVERED 2\n"
	usual := []string{"CREATED", "CREATED PICKED_UP", "CREATED PICKED_UP DELIVERED", "CREATED PICKED_UP DELIVERED"}
	ends := func(end string) string { return journeys(repeat(4, "created shipped "+end, "created shipped"), event) }
	rows := func(a, b string) string { return journeys([]string{a, a, b, "fulfilled"}, event) }
	const noEnd = "? Does picked_up end a delivery? 0 of 3" // none gets further, as where customers collect their orders
	pings := func(ping string) string {
		return journeys([]string{"created " + ping, "created " + ping + " assigned picked_up", "created assigned " + ping + " picked_up", "created assigned picked_up " + ping, "created assigned"}, event)
	}
	legs := func(out, back, field string) string {
		turned := fmt.Sprintf("created/%s in_transit/%[1]s picked_up/%[1]s in_transit/%s", out, back)
		return journeys([]string{fmt.Sprintf("created/%s in_transit/%[1]s delivered/%[1]s", out), turned, turned + " delivered/" + back}, event[:len(event)-1]+","+field+"}")
	}
	stream := func(insert, update, remove string) string {
		return journeys(append(usual[:4:4], "CREATED"), insert, update) + strings.NewReplacer("#D", "5", "#S", "CREATED", "#X", "1774346400000", "#T", "2026-03-24T10:00:00Z", "#B", "2026-03-24T09:00:04Z", "#E", "900").Replace(remove)
	}
	by := func(template string, ops ...string) string {
		return stream(strings.ReplaceAll(template, "#Q", ops[0]), strings.ReplaceAll(template, "#Q", ops[1]), strings.ReplaceAll(template, "#Q", ops[2]))
	}
	const row, still = `{"id":#D,"state":"#S","updated_at":"#T"}`, `{"id":#D,"state":"#S","created_at":"#B"}`
	const source = `"source":{"connector":"postgresql","table":"parcels","ts_ms":#X,"lsn":#E}}`
	const mongo = `"wallTime":{"$date":#X},"documentKey":{"_id":"m#D"}`
	debezium := func(row string) string {
		return stream(`{"op":"c","after":`+row+`,`+source, `{"op":"u","after":`+row+`,`+source, `{"op":"d","before":{"id":#D},`+source)
	}
	// The last two records update rows that closed before the sample began.
	rated := func(before string) string {
		return debezium(row) + "\n" + strings.ReplaceAll(journeys([]string{"DELIVERED", "DELIVERED"}, `{"op":"u",`+before+`"after":`+row+`,`+source), `"id":`, `"id":7`)
	}
	const returns = "live: RETURNING 1; closed: DELIVERED 1, RETURNED 1\n"
	for name, c := range map[string]struct {
		file string
		want []string // those with a ? are all of the questions
	}{
		"an end with the word of a step": {ends("shipped_and_delivered"), []string{"closed: SHIPPED_AND_DELIVERED 4", "# 5 reached, 4 moved on, 1 still here", "? Does shipped_and_delivered end"}},
		"collected":                      {ends("collected_by_customer"), []string{"closed: COLLECTED_BY_CUSTOMER 4", "? Does collected_by_customer end"}},
		"an end in no word list":         {ends("signed"), []string{"closed: SIGNED 4", "? Does signed end"}},
		"an end that time suggests":      {journeys(repeat(9, "created signed", "created assigned picked_up in_transit delivered"), event), []string{"SIGNED 9", "? Does signed end", "did not want, set successful: false", "? Is delivered an outcome"}},
		"an end that deliveries leave": {
			journeys(repeat(5, "created undeliverable", "created undeliverable in_transit delivered"), event), []string{"live: UNDELIVERABLE 5;", "? Does undeliverable end a delivery? 1 of 6 moved on"},
		},
		"a negation":                {rows("unfulfilled", "CREATED"), []string{"UNFULFILLED 2; closed: FULFILLED 1", "? Does unfulfilled end", "? Does fulfilled end"}},
		"not delivered":             {rows("not_delivered", "CREATED"), []string{"NOT_DELIVERED 2; closed: FULFILLED 1", "? Does not_delivered end", "? Does fulfilled end"}},
		"a completed step":          {rows("sorting_done", "CREATED"), []string{"SORTING_DONE 2; closed: FULFILLED 1", "? Does sorting_done end", "? Does fulfilled end"}},
		"an ETA":                    {pings("pickup_eta_changed"), []string{"live: CREATED 1, ASSIGNED 1, PICKED_UP 3", "? Is it right to ignore", noEnd}},
		"a time slot":               {pings("pickup_slot_updated"), []string{"status: [pickup_slot_updated]", "? Is it right to ignore", noEnd}},
		"a creation time":           {debezium(still), []string{counts, "occurred_at: [$commit, $record]"}},
		"a snapshot without a time": {strings.Replace(debezium(still), `"op":"c"`, `"op":"r"`, 1), []string{"? No time column was recognized", "? Are these deliveries still waiting?"}},
		"a cleanup":                 {debezium(row) + journeys([]string{"", "", "-", "-"}, `{"op":"d","before":{"id":#D},`+strings.Replace(source, "#X", "1774350000000", 1)), []string{counts}},
		"a misnamed time":           {journeys(usual, `{"parcel_id":#D,"status":"#S","timestamp":"#B","sent_at":"#T"}`), []string{counts, "occurred_at: sent_at", "advances in 3 of 3"}},
		"only a fixed time":         {journeys(usual, still), []string{counts, "? created_at does not advance"}},
		"a return leg":              {legs("forward", "return", `"status_type":"#P"`), []string{returns, "{join: [status, status_type]}"}},
		"a return flag":             {legs("false", "true", `"is_return":#P`), []string{returns, "{join: [status, is_return]}"}},
		"a nameless leg":            {legs("A", "B", `"leg":"#P"`), []string{"? leg (\"A\", \"B\") changes in 2 deliveries, of which 2 then repeat a status"}},
		"two places": {
			journeys(usual, `{"parcel_id":#D,"at":"#T","parcel":{"status":"#S"}}`, `{"parcel_id":#D,"at":"#T","changes":{"status":"#S"}}`), []string{counts, "status: [changes.status, parcel.status]"},
		},
		"two layouts":     {journeys(usual, `{"new":{"parcel_id":#D,"state":"#S","at":"#T"}}`, `{"now":{"parcel_id":#D,"state":"#S","at":"#T"}}`), []string{counts, "delivery_id: [now.parcel_id, new.parcel_id]"}},
		"day first":       {journeys(usual, `{"parcel_id":#D,"status":"#S","at":"#L +0100"}`), []string{counts, "dates: day-first"}},
		"month first":     {journeys(usual, `{"parcel_id":#D,"status":"#S","at":"#M UTC"}`), []string{counts, "dates: month-first"}},
		"either order":    {strings.ReplaceAll(journeys(usual, `{"parcel_id":#D,"status":"#S","at":"#L Z"}`), "24/03", "03/03"), []string{counts, "? Day and month of the event times are ambiguous"}},
		"an order's ID":   {journeys(usual, `{"id":#D,"order_id":#O,"status":"#S","updated_at":"#T"}`), []string{counts, "delivery_id: id\n", "order_id: order_id\n", "occurred_at: updated_at\n"}},
		"a nested order":  {journeys(usual, "#O\t"+`{"parcel":{"no":#D,"state":"#S","at":"#T"},"order":{"no":#O}}`), []string{counts, "delivery_id: parcel.no\n", "order_id: order.no\n"}},
		"an order number": {journeys(usual, `{"uuid":"u#D","orderNo":"#O","status":"#S","at":"#T"}`), []string{counts, "delivery_id: uuid\n", "order_id: orderNo\n"}},
		"a list of IDs":   {journeys(usual[1:3], `{"tracking_numbers":["a#D","b#D"],"status":"#S","at":"#T"}`), []string{"live: PICKED_UP 2; closed: DELIVERED 2", "delivery_id: tracking_numbers\n"}},
		"of numbers":      {journeys(usual[1:3], `{"parcelIds":[1#D,2#D,3#D],"status":"#S","at":"#T"}`), []string{"live: PICKED_UP 3; closed: DELIVERED 3", "delivery_id: parcelIds\n"}},
		"of objects":      {journeys(usual[1:3], `{"parcels":[{"parcel_no":1#D},{"parcel_no":2#D}],"status":"#S","at":"#T"}`), []string{"live: PICKED_UP 2; closed: DELIVERED 2", "events: parcels\n"}},
		"Debezium":        {debezium(row), []string{counts, "occurred_at: [$commit, updated_at]", "deleted: remove"}},
		"Maxwell":         {by(`{"table":"parcels","type":"#Q","ts":#X,"data":`+row+`}`, "insert", "update", "delete"), []string{counts, "delivery_id: id\n"}},
		"Canal":           {by(`{"table":"parcels","type":"#Q","isDdl":false,"es":#X,"data":[`+row+`]}`, "INSERT", "UPDATE", "DELETE"), []string{counts, "delivery_id: id\n"}},
		"DMS": {
			by(`{"data":`+row+`,"metadata":{"timestamp":"#T","record-type":"data","operation":"#Q","table-name":"parcels"}}`, "insert", "update", "delete"), []string{counts, "deleted: remove"},
		},
		"GoldenGate": {
			stream(`{"table":"S.PARCELS","op_type":"I","pos":"#E","after":`+row+`}`, `{"table":"S.PARCELS","op_type":"U","pos":"#E","after":`+row+`}`, `{"table":"S.PARCELS","op_type":"D","pos":"#E","current_ts":"2026-03-24T10:00:00Z","before":`+row+`}`),
			[]string{"deleted: remove", "live: CREATED 1, PICKED_UP 1;"},
		},
		"a webhook": {
			stream(`{"type":"INSERT","table":"parcels","record":`+row+`}`, `{"type":"UPDATE","table":"parcels","record":`+row+`}`, `{"type":"DELETE","table":"parcels","record":null,"old_record":`+row+`}`),
			[]string{"deleted: remove", "live: CREATED 1, PICKED_UP 1;"},
		},
		"MongoDB": {
			stream(`{"operationType":"insert",`+mongo+`,"fullDocument":{"_id":"m#D","status":"#S"}}`, `{"operationType":"update",`+mongo+`,"updateDescription":{"updatedFields":{"status":"#S"}}}`, `{"operationType":"delete",`+mongo+`}`),
			[]string{counts, "delivery_id: _id\n"},
		},
		"GoldenGate with previous rows": {
			journeys([]string{"CREATED", "CREATED PICKED_UP/CREATED", "CREATED PICKED_UP/CREATED DELIVERED/PICKED_UP"}, `{"table":"S.PARCELS","op_type":"I","pos":"#E","after":`+row+`}`,
				`{"table":"S.PARCELS","op_type":"U","pos":"#E","before":{"id":#D,"state":"#P"},"after":`+row+`}`),
			[]string{"PICKED_UP: 2 reached, 1 moved on, 1 still here", "DELIVERED: 1 reached, 0 moved on, 1 still here"},
		},
		"updates of closed rows": {rated(""), []string{"DELIVERED 4\n", "? 2 deliveries first appear in an update that has DELIVERED"}},
		"with previous rows":     {rated(`"before":` + row + `,`), []string{counts}},
		"parcels of a manifest": {
			journeys(usual[1:3], `{"manifest_id":"m#D","parcels":["a#D","b#D"],"status":"#S","at":"#T"}`), []string{"live: PICKED_UP 2; closed: DELIVERED 2", "delivery_id: parcels\n"},
		},
		"a nameless list": {journeys(usual[1:3], `{"manifest_id":"m#D","colli":["a#D","b#D"],"status":"#S","at":"#T"}`), []string{"? Should delivery_id be colli, such as"}},
		"a time is no ID": {journeys(usual, `{"sendung":"s#D","status":"#S","zeit":"#B","at":"#T"}`), []string{counts, "delivery_id: sendung\n", "? sendung is not named like the ID of a delivery"}},
		"a numeric code": {
			journeys(repeat(9, "10 30", "10 20 21 22 23 30", "10 20"), `{"parcel_id":#D,"code":#S,"at":"#T"}`), []string{"live: STATUS_20 1; closed: STATUS_30 10", "? Does 30 end"},
		},
		"a history table": {journeys(usual, `{"op":"c","after":`+row+`,`+source), []string{counts, "occurred_at: updated_at\n"}},
	} {
		t.Run(name, func(t *testing.T) {
			text, asked := proposeForFile(t, c.file), 0
			if strings.Contains(text, "? Each value of parcel_id occurs in only one event") || strings.Contains(text, "? No field clearly holds status") {
				text = proposeAgain(t, c.file, text) // the paths are right
			}
			for _, want := range append(c.want, " 0 rejected") {
				require.Contains(t, text, want)
				asked += strings.Count(want[:1], "?")
			}
			require.Len(t, questionsOf(text), asked, text)
		})
	}
}

func TestNoAliasRepeatsASpelling(t *testing.T) {
	text := proposeForFile(t, journeys(repeat(3, "new onTheWay 배송완료", "New on-the-way"), `{"no":#D,"state":"#S","at":"#T"}`))
	_, aliases, _ := strings.Cut(text, "aliases:\n")
	require.Equal(t, "  배송완료: DELIVERED\n", aliases, text)
	require.Contains(t, text, "live: ON_THE_WAY 1; closed: DELIVERED 3")
}

func TestAProposalSaysWhatAChangeStreamLacks(t *testing.T) {
	const row, source = `{"parcel_id":#D,"status":"#S","updated_at":"#T"}`, `"source":{"ts_ms":#X,"lsn":#E}`
	paths := repeat(3, "CREATED PICKED_UP DELIVERED", "CREATED")
	dms := func(op string) string {
		return `{"data":` + row + `,"metadata":{"record-type":"data","operation":"` + op + `","timestamp":"#T"}}`
	}
	debezium := journeys(paths, `{"op":"c","after":`+row+`,`+source+`}`, `{"op":"u","after":`+row+`,`+source+`}`)
	require.Empty(t, questionsOf(proposeForFile(t, debezium+`{"ts_ms":1774346400000}`+"\n")), "a heartbeat")
	require.Contains(t, proposeForFile(t, journeys(paths, dms("insert"), dms("update"))), "no commit time")
	truncated := proposeForFile(t, debezium+`{"op":"t","source":{"ts_ms":1774346400000}}`+"\n")
	require.Contains(t, strings.Join(questionsOf(truncated), "\n"), "was truncated")
}

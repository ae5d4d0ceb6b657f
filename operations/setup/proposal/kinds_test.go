package proposal_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
)

// story renders the steps of four deliveries, of which the first two end. In the template, #D is the
// delivery, #S the status, #T its time and #U a later one. A line of the template that starts with
// #0, #1 or #2 is written only for that step.
func story(template string, statuses ...string) string {
	var b strings.Builder
	for i, e := range [][2]int{{1, 0}, {2, 0}, {3, 0}, {4, 0}, {1, 1}, {2, 1}, {3, 1}, {1, 2}, {2, 2}} {
		for line := range strings.SplitSeq(template, "\n") {
			if line = strings.TrimPrefix(line, fmt.Sprint("#", e[1])); line[0] != '#' {
				b.WriteString(strings.NewReplacer("#D", fmt.Sprint(e[0]), "#S", statuses[e[1]], "#N", fmt.Sprint(e[0]%2), "#C", fmt.Sprint(e[0]/3),
					"#T", fmt.Sprintf("2026-03-14T09:%d0:0%dZ", e[1], i), "#U", fmt.Sprintf("2026-03-14T09:%d5:0%dZ", e[1], i)).Replace(line) + "\n")
			}
		}
	}
	return b.String()
}

// sampleOf reads a file. The proposal keeps the paths of the given profile, unless that is "".
func sampleOf(t *testing.T, file, given string) *recordList {
	t.Helper()
	var sample recordList
	if given != "" {
		require.NoError(t, sample.Keep([]byte(given)))
	}
	reader := samples.NewReader(strings.NewReader(file))
	for record := (samples.Record{}); reader.Read(&record) == nil; {
		sample.Add(&record)
	}
	return &sample
}

func proposeForFile(t *testing.T, file string) string {
	t.Helper()
	return proposeAgain(t, file, "")
}

func proposeAgain(t *testing.T, file, given string) string {
	t.Helper()
	text, err := sampleOf(t, file, given).Profile("a file")
	require.NoError(t, err)
	return text
}

// Each kind of sample once gave wrong counts without a question, or no profile.
func TestTheProposalCountsItsSample(t *testing.T) {
	testtier.Slow(t)
	const counts = "live: CREATED 1, PICKED_UP 1; closed: DELIVERED 2"
	const event = `{"delivery_id":"D-#D","status":"#S","occurred_at":"#T"}`
	const later = `{"delivery_id":"D-#D","occurred_at":"#U",`
	plain := func(template string) string { return story(template, "CREATED", "PICKED_UP", "DELIVERED") }
	kcat := func(members, value string) string {
		return fmt.Sprintf(`{"partition":0,"offset":1,%s,"payload":%q}`, members, value)
	}
	history := func(entries ...string) string {
		return fmt.Sprintf("#0{\"parcel_no\":#D,\"log\":[%s]}\n#1{\"parcel_no\":#D,\"log\":[%s]}\n#2{\"parcel_no\":#D,\"log\":[%s]}", entries[0], entries[1], entries[2])
	}
	const now, first, second = `{"state":"#S","at":"#T"}`, `{"state":"CREATED","at":"2026-03-14T09:00:00Z"}`, `{"state":"PICKED_UP","at":"2026-03-14T09:10:00Z"}`
	maxwell := func(table, status, at string) string {
		return `{"database":"d","table":"` + table + `","type":"update","data":{"id":#D,"status":"` + status + `","updated_at":"` + at + `"}}`
	}
	for name, c := range map[string]struct {
		file string
		want []string
	}{
		"Spring's type header": {
			story(kcat(`"headers":["__TypeId__","org.shop.Delivery#S"]`, `{"deliveryId":"#D","occurredAt":"#T"}`), "Created", "PickedUp", "Delivered"),
			[]string{counts, "status: $header.__TypeId__"},
		},
		"a header of the console consumer": {plain("event_type:#S,trace:#T\tO-1\t" + `{"parcel_id":#D,"at":"#T"}`), []string{counts, "status: $header.event_type"}},
		"a binary CloudEvent": {
			plain(kcat(`"headers":{"ce_type":"parcel.#S","ce_subject":"P#D","ce_time":"#T"}`, `{}`)), []string{counts, "delivery_id: $cloudevent.subject"},
		},
		"an ID in the key":      {plain(kcat(`"key":"D-#D"`, `{"status":"#S","occurred_at":"#T"}`)), []string{counts, "delivery_id: $key\n", "? Is the record key"}},
		"in a key's field":      {plain(`{"shipment_no":#D}` + "\t" + now), []string{counts, "delivery_id: $key.shipment_no"}},
		"in a printed key":      {plain("CreateTime:1773482400000\tPartition:0\tP-#D\t" + now), []string{counts, "delivery_id: $key\n"}},
		"pings, no status":      {plain(event + "\n#1" + later + `"lat":1}`), []string{counts, "3 ignored and 0 rejected", "status: [null]"}},
		"pings, null status":    {plain(event + "\n" + later + `"status":null}`), []string{counts, "9 ignored and 0 rejected"}},
		"ratings of a kind":     {plain(`{"type":"changed",` + event[1:] + "\n#2" + later + `"type":"stars"}`), []string{counts, "type: [stars]"}},
		"an end without status": {plain(`{"type":"changed",` + event[1:] + "\n#2" + later + `"type":"delivery.cancelled"}`), []string{`? Do the records of the kind "delivery.cancelled" change`}},
		"a ping as a status":    {plain(event + "\n" + later + `"status":"location_updated"}`), []string{counts, "status: [location_updated]"}},
		"a single rating":       {plain(event + "\n#2" + later + `"status":"RATING_RECEIVED"}`), []string{counts, "status: [RATING_RECEIVED]"}},
		"a settlement":          {plain(`{"type":"changed",` + event[1:] + "\n#2" + later + `"type":"delivery.settled","status":"DELIVERED"}`), []string{counts, "  except:\n", "type: [delivery.settled]"}},
		"newest first":          {plain(history(now, now+","+first, now+","+second+","+first)), []string{counts, "status: log.0.state"}},
		"newest last":           {plain(history(now, first+","+now, first+","+second+","+now)), []string{counts, "status: log.-1.state"}},
		"newest anywhere":       {plain(history(now, first+","+now, first+","+now+","+second)), []string{counts, "events: log"}},
		"a scan after it":       {plain(event + "\n#2" + later + `"status":"DELIVERING"}`), []string{"In 2 deliveries, a live event closely follows", "protect: {DELIVERED: 6h}"}},
		"an earlier one":        {story(`{"no":#D,"state":"#S","at":"#T"}`+"\n#2"+`{"no":#D,"state":"in_transit","at":"#U"}`, "new", "in_transit", "done"), []string{"In 2 deliveries, a live event closely follows", "protect: {DONE: 6h}"}},
		"paid is no end":        {story(event, "결제완료", "배송중", "배송완료"), []string{"DELIVERING 1; closed: DELIVERED 2", "결제완료}} # 4 reached, 3 moved on, 1 still here"}},
		"nor is packed":         {story(event, "PACKING_COMPLETE", "shipped", "delivered"), []string{"live: PACKING_COMPLETE 1, SHIPPED 1; closed: DELIVERED 2"}},
		"nor a middle step":     {story(event+"\n#1"+later+`"status":"sorted"}`, "new", "scan_done", "delivered"), []string{"live: NEW 1, SORTED 1; closed: DELIVERED 2", "{name: SCAN_DONE} # 3 reached, 3 moved on, 0 still here"}},
		"a constant status":     {plain(`{"invoiceNo":"40#D","firstDetail":{"kind":"CREATED"},"lastDetail":{"kind":"#S","time":"#T"}}`), []string{counts, "status: lastDetail.kind"}},
		"beside a payload":      {plain(`{"payload":"{\"a\":1}","meta":{"aggregate-id":"#D","event-type":"#S","DATE":"#T"}}`), []string{counts, "status: meta.event-type"}},
		"names without a hint":  {story(`{"a":"x#D","b":"#S","c":"#T"}`, "Q", "R", "S"), []string{"? No field clearly holds delivery_id, so a is a guess. The fields are a, b, c.", "? No field clearly holds status"}},
		"SNS":                   {plain(fmt.Sprintf(`{"Type":"Notification","Message":%q}`, event)), []string{counts, "status: Message.status"}},
		"two tables":            {plain(maxwell("deliveries", "#S", "#T") + "\n#0" + maxwell("payments", "FAILED", "#U")), []string{counts, "table: [deliveries]"}},
		"a table of items":      {plain(maxwell("shipment_items", "CANCELLED", "#U") + "\n" + maxwell("shipments", "#S", "#T")), []string{counts, "table: [shipments]"}},
		"tables without a hint": {plain(maxwell("a", "#S", "#T") + "\n#0" + maxwell("b", "FAILED", "#U")), []string{"? Records with any table are counted"}},
		"carrier and number":    {plain(`{"carrier":"c#C","tracking_number":"70#N","status":"#S","occurred_at":"#T"}`), []string{counts, "{join: [carrier, tracking_number]}"}},
		"also natively":         {plain(`{"service":"c#C","delivery_id":"70#N","status":"#S","occurred_at":"#T"}`), []string{counts, "{join: [service, delivery_id]}"}},
		"state and success": {
			story(event[:len(event)-1]+`,"success":#N}`, "CREATED", "PICKED_UP", "completed"),
			[]string{"live: CREATED 1, PICKED_UP 1; closed: COMPLETED 1, FAILED 1", "{join: [status, success]}"},
		},
		"a time that stands still": {
			story(`{"parcel_id":#D,"status":"#S","timestamp":"2026-03-14T09:00:0#DZ"}`, "PICKED_UP", "ASSIGNED", "CREATED"), []string{"occurred_at: $record", "? timestamp does not advance"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			text := proposeForFile(t, c.file)
			for _, want := range c.want {
				require.Contains(t, text, want)
			}
		})
	}
}

func TestARareStatusIsFoundInALongFile(t *testing.T) {
	testtier.Slow(t)
	const event = `{"no":%d,"state":%q,"at":1773478800}` + "\n"
	var file strings.Builder
	for d := range 10_500 {
		fmt.Fprintf(&file, event, d/2, []string{"new", "on_the_way"}[d%2])
	}
	text := proposeForFile(t, file.String()+fmt.Sprintf(event, 1, "lost"))
	require.Contains(t, text, "% of all deliveries")
	require.Contains(t, text, "{name: LOST, terminal: true}")
}

func TestLocalTimesAreComparedWithRecordTimestamps(t *testing.T) {
	for hour, want := range map[string][]string{
		"10": {"0 rejected", `zone: "+01:00"`, "? The record timestamps prove the offset +01:00 for the event times. Does it change"},
		"04": {"0 rejected", `zone: "-05:00"`},
		"18": {"0 rejected", `zone: "+09:00"`, "# The record timestamps prove this offset."},
	} {
		var sample recordList
		for i := range 9 {
			sample.Add(&samples.Record{
				Time:  time.Date(2026, 3, 14, 9, i, 2, 0, time.UTC).UnixNano(),
				Value: fmt.Appendf(nil, `{"parcel_id":%d,"status":%q,"at":"2026-03-14 %s:0%d:00"}`, i/3, []string{"CREATED", "PICKED_UP", "DELIVERED"}[i%3], hour, i),
			})
		}
		text, err := sample.Profile("a file")
		require.NoError(t, err)
		for _, part := range want {
			require.Contains(t, text, part)
		}
	}
}

func TestASampleOfValuesAloneSuggestsAnExportWithKeys(t *testing.T) {
	var sample recordList
	for i := range 40 {
		sample.Add(&samples.Record{Value: fmt.Appendf(nil, `{"at":"2026-03-14T09:%02d:00Z","region":%q}`, i, []string{"east", "west", "north"}[i%3])})
	}
	text, err := sample.Profile("a file")
	require.Contains(t, fmt.Sprint(text, err), "kcat -J")
}

// Only the ignored pings show that the two other paths hold the same statuses.
func TestIgnoredRecordsCanLinkThePathsOfAStatus(t *testing.T) {
	const event = `{"delivery_id":"D-#D","occurred_at":"#T",`
	template := "#0" + event + `"type":"dispatch","delivery":{"status":"#S"}}` + "\n" +
		"#1" + event + `"type":"progress","shipment":{"state":"#S"}}` + "\n" +
		"#2" + event + `"type":"progress","shipment":{"state":"#S"}}` + "\n" +
		`{"delivery_id":"D-#D","occurred_at":"#U","type":"location_updated","status":"#S"}`

	text := proposeForFile(t, story(template, "CREATED", "PICKED_UP", "DELIVERED"))

	require.Contains(t, text, "live: CREATED 1, PICKED_UP 1; closed: DELIVERED 2")
}

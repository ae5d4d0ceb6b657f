package proposal_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/operations/setup/proposal"
)

// scanCounts are those of scans: every fourth of 40 parcels is late, and 3 more are on their way.
const scanCounts = "live: CREATED 1, PICKED_UP 2; closed: DELIVERED 40; of all arrivals, on time: 30, late: 10\n"

type timedEvent struct {
	at    time.Time
	value string
}

// scans returns events in the order of their times. The placeholders are #D (delivery), #G (one of three groups),
// #S (status), #T (time), #C (creation) and #P (promise).
func scans(template string) (all []timedEvent) {
	for d := range 43 {
		created := time.Date(2026, 3, 24, 9, 0, 0, 0, time.UTC).Add(time.Duration(d) * 7 * time.Minute)
		promised := created.Add(time.Duration(38+min(d%4, 1)*(4+d%3)) * time.Minute)
		statuses := []string{"CREATED", "PICKED_UP", "DELIVERED"}
		if d >= 40 {
			statuses = statuses[:min(2, 43-d)]
		}
		for step, status := range statuses {
			at := created.Add(time.Duration(step) * 20 * time.Minute)
			fill := strings.NewReplacer("#D", fmt.Sprint(100+d), "#G", fmt.Sprint(d%3), "#S", status,
				"#T", at.Format(time.RFC3339), "#C", created.Format(time.RFC3339), "#P", promised.Format(time.RFC3339))
			all = append(all, timedEvent{at, fill.Replace(template)})
		}
	}
	slices.SortStableFunc(all, func(a, b timedEvent) int { return a.at.Compare(b.at) })
	return all
}

// batched returns records with one to six events each. The placeholders of envelope are #L (the events), #N (the number
// of the record) and #T (the time of sending). In an event, #I is its position in the list.
func batched(envelope string, events []timedEvent) (records []samples.Record) {
	random := rand.New(rand.NewPCG(3, 4))
	for len(events) > 0 {
		batch := events[:min(len(events), 1+random.IntN(6))]
		events = events[len(batch):]
		var values []string
		for i, event := range batch {
			values = append(values, strings.ReplaceAll(event.value, "#I", fmt.Sprint(i)))
		}
		sent := batch[len(batch)-1].at.Add(3 * time.Minute)
		fill := strings.NewReplacer("#L", strings.Join(values, ","), "#N", fmt.Sprint(len(records)), "#T", sent.Format(time.RFC3339))
		records = append(records, samples.Record{Topic: "scans", Value: []byte(fill.Replace(envelope)), Time: sent.UnixNano()})
	}
	return records
}

func givenProfile(t *testing.T, profile string) *proposal.Given {
	t.Helper()
	given, err := proposal.ParseGiven([]byte(profile))
	require.NoError(t, err)
	return given
}

const richScan = `{"parcel_id":"P#D","status":"#S","timestamp":"#T","due":"#P","scheduled_for":"#C","region":"r#G","shop":{"id":#G},` +
	`"order_no":#D,"driver":{"name":"N #G"}}`

func TestAnEventOfABatchHasItsOwnFields(t *testing.T) {
	for envelope, list := range map[string]string{
		`{"scans":[#L]}`: "scans",
		`{"id":"hook#N","timestamp":"#T","region":"eu","data":{"parcel":[#L]}}`:       "data.parcel",
		`{"specversion":"1.0","id":"#N","source":"s","type":"t","data":{"new":[#L]}}`: "new",
		`[#L]`: "",
	} {
		t.Run(envelope, func(t *testing.T) {
			event := richScan
			if list != "" {
				event = strings.Replace(event, "{", `{"seq":#I,`, 1)
			}
			records := batched(envelope, scans(event))

			p := proposeForTopics(t, records, nil)

			require.False(t, p.InDoubt, p.YAML)
			require.Contains(t, p.YAML, scanCounts)
			require.Contains(t, p.YAML, "--sources")
			require.Equal(t, list != "", slices.Contains(p.Assumed, "events: "+list), p.YAML)
			require.Subset(t, p.Assumed, []string{
				"occurred_at: timestamp", "promised_by: due", "starts_at: scheduled_for", "region: region", "store_id: shop.id",
			})
			require.Contains(t, p.YAML, "\n  order_id: order_no\n")
			require.Contains(t, p.YAML, "#   courier: {path: driver.name, null_clears: true}\n")
			require.Equal(t, []string{"region", "store_id"}, p.Dimensions)
			require.Len(t, p.Questions, 1, "only the order number is offered as the ID: %s", p.YAML)
			require.Equal(t, p.Profile.Describe(), proposeForTopics(t, records, givenProfile(t, p.YAML)).Profile.Describe())
		})
	}
}

const plainScan = `{"parcel_id":"P#D","status":"#S","scanned_at":"#T","promised_by":"#P"}`

func TestSingleEventsMayStandBetweenBatches(t *testing.T) {
	for _, single := range []int{10, 100} {
		events := scans(plainScan)
		records := batched(`{"scans":[#L]}`, events[single:])
		for _, event := range events[:single] {
			records = append(records, samples.Record{Topic: "scans", Value: []byte(event.value)})
		}
		records = append(records, samples.Record{Topic: "scans", Value: []byte(`{"scans":[]}`)})

		p := proposeForTopics(t, records, nil)

		require.Contains(t, p.YAML, scanCounts)
		require.Empty(t, p.Questions)
	}
}

func TestTheTimeOfAnEventIsOfferedInPlaceOfThatOfItsBatch(t *testing.T) {
	for _, name := range []string{"scanned_at", "created_at", "scanDate"} {
		records := batched(`{"event_time":"#T","scans":[#L]}`, scans(strings.Replace(plainScan, "scanned_at", name, 1)))

		first := proposeForTopics(t, records, nil)

		require.Contains(t, first.Questions[0], "Should occurred_at be "+name+",", first.YAML)
		answered := edited(t, first.YAML, "^  occurred_at: .*", "  occurred_at: "+name)
		require.Contains(t, proposeForTopics(t, records, givenProfile(t, answered)).YAML, scanCounts)
	}
}

func TestAPromiseInAListWithinAnEventIsThatOfTheEvent(t *testing.T) {
	events := scans(`{"parcel_id":"P#D","status":"#S","at":"#T","legs":[{"promised_at":"#P"}]}`)

	p := proposeForTopics(t, batched(`{"scans":[#L]}`, events), nil)

	require.Contains(t, p.YAML, scanCounts)
	require.Contains(t, p.Assumed, "promised_by: legs.0.promised_at")
}

func TestAGivenPathIntoOneElementIsKeptAndAskedAbout(t *testing.T) {
	records := batched(`{"scans":[#L]}`, scans(strings.Replace(plainScan, "}", `,"order_id":#D}`, 1)))
	const released = "name: proposed\nevent: {events: scans, delivery_id: parcel_id, status: status, occurred_at: scanned_at, promised_by: %s}"

	for _, path := range []string{"scans.0.promised_by", "scans.-1.promised_by"} {
		p := proposeForTopics(t, records, givenProfile(t, fmt.Sprintf(released, path)))

		require.Contains(t, p.Assumed, "promised_by: "+path)
		require.Contains(t, p.YAML, "\n  order_id: order_id\n")
		require.Len(t, p.Questions, 1, p.YAML)
		_, advised, _ := strings.Cut(p.Questions[0], "change the path to ")
		repaired := proposeForTopics(t, records, givenProfile(t, strings.Replace(p.YAML, ": "+path, ": "+advised, 1)))
		require.Contains(t, repaired.YAML, scanCounts)
		require.Empty(t, repaired.Questions)
	}
}

// inDoubt begins a proposal that has asked only about the ID and the status.
const inDoubt = "# The delivery ID or the status is in doubt\n"

func TestAnIDThatIsChosenWithinTheListMakesItABatch(t *testing.T) {
	records := batched(`{"batch_id":"B#N","scans":[#L]}`, scans(strings.Replace(plainScan, "parcel_id", "barcode", 1)))

	for _, given := range []*proposal.Given{nil, givenProfile(t, inDoubt+"event: {delivery_id: scans.-1.barcode}")} {
		p := proposeForTopics(t, records, given)

		require.Contains(t, p.YAML, scanCounts)
		require.Empty(t, p.Questions)
	}
}

func TestAKindOfEventInABatchIsFiltered(t *testing.T) {
	events := scans(strings.Replace(plainScan, "{", `{"type":"scan",`, 1))
	for i, ping := range scans(`{"type":"location","parcel_id":"P#D","scanned_at":"#T"}`)[:60] {
		events = slices.Insert(events, 2*i+1, ping)
	}

	p := proposeForTopics(t, batched(`{"scans":[#L]}`, events), nil)

	require.Contains(t, p.YAML, "60 ignored and 0 rejected records, and counts as\n#   "+scanCounts)
	decoder, err := p.Profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	require.Contains(t, decoder.Describe(), `except with "location" at type`)
}

func TestAListOfSeveralBatchesGetsAQuestion(t *testing.T) {
	const question = "# ? Some records have several elements in routes, but only the events of one element are counted."
	for envelope, asks := range map[string]bool{
		`{"routes":[{"stops":[#L]}]}`:                false,
		`{"routes":[{"stops":[#L]},{"stops":[#L]}]}`: true,
	} {
		var file strings.Builder
		for _, record := range batched(envelope, scans(richScan)) {
			file.WriteString(string(record.Value) + "\n")
		}

		p := usable(t, file.String())

		require.Contains(t, p.YAML, "  events: routes.-1.stops\n")
		require.Equal(t, asks, strings.Contains(p.YAML, question), p.YAML)
	}
}

func TestTheKeyOfABatchChangesNothing(t *testing.T) {
	for _, id := range []string{"parcel", "parcel_id", "barcode"} {
		for _, envelope := range []string{`{"uploaded_at":"#T","scans":[#L]}`, `[#L]`} {
			records := batched(envelope, scans(strings.Replace(plainScan, "parcel_id", id, 1)))
			keyless := proposeForTopics(t, records, nil)
			for name, keyOf := range map[string]func(n int, parcels []string) string{
				"scanner":      func(n int, _ []string) string { return fmt.Sprint("scanner-", n%4) },
				"upload":       func(n int, _ []string) string { return fmt.Sprint("upload-", n) },
				"first parcel": func(_ int, parcels []string) string { return parcels[0] },
				"last parcel":  func(_ int, parcels []string) string { return parcels[len(parcels)-1] },
			} {
				t.Run(id+" "+envelope+" "+name, func(t *testing.T) {
					for n := range records {
						records[n].Key = []byte(keyOf(n, regexp.MustCompile(`P\d+`).FindAllString(string(records[n].Value), -1)))
					}

					p := proposeForTopics(t, records, nil)

					require.False(t, p.InDoubt, p.YAML)
					require.Contains(t, p.YAML, scanCounts)
					require.Subset(t, p.Assumed, []string{"delivery_id: " + id, "occurred_at: scanned_at"})
					require.Equal(t, keyless.YAML, p.YAML)
				})
			}
		}
	}
}

func TestAKeyedHistoryIsNoBatch(t *testing.T) {
	histories := map[string][]string{}
	var records []samples.Record
	for n, event := range scans(`#D{"status":"#S","at":"#T","hub":"h#G","order_id":"O#D","id":"e#N"}`) {
		parcel, scan := event.value[:3], strings.Replace(event.value[3:], "#N", fmt.Sprint(n), 1)
		histories[parcel] = append(histories[parcel], strings.Replace(scan, "O"+parcel, "O"+parcel[:2], 1))
		value := `{"scans":[` + strings.Join(histories[parcel], ",") + `]}`
		records = append(records, samples.Record{Topic: "scans", Key: []byte("P" + parcel), Value: []byte(value)})
	}

	p := proposeForTopics(t, records, nil)

	require.Subset(t, p.Assumed, []string{"delivery_id: $key", "status: scans.-1.status"})
	require.Contains(t, p.YAML, "live: CREATED 1, PICKED_UP 2; closed: DELIVERED 40\n")
}

func TestTheTimeOfAnEventIsOfferedOnceAnAnswerShowsTheBatch(t *testing.T) {
	records := batched(`{"batch_id":"B#N","uploaded_at":"#T","scans":[#L]}`, scans(strings.Replace(plainScan, "parcel_id", "barcode", 1)))

	p := proposeForTopics(t, records, givenProfile(t, inDoubt+"event: {delivery_id: scans.-1.barcode, occurred_at: uploaded_at}"))

	require.Contains(t, p.YAML, "# ? Should occurred_at be scanned_at,")
}

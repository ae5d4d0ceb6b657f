package reread

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/kafka"
)

// These tests run the examples in the comments of retention.go, and those of "Deleted records" in docs/reference/reread.md.

// cutStory is a source whose oldest records are deleted before a run. The right profile takes the courier from "rider".
type cutStory struct {
	mistake func(*choices) // of the first profile; nil if it was right
	records string         // see sendRecords
	deleted int            // the number of records that neither the source nor the input retains
	reduced bool           // release 0.12.0 has written the endings

	want  string // the report of the ID a after the run
	stale int64
}

func courierFromSignature(c *choices) { c.attributes = "attributes: {courier: signed_by}" }
func withoutCourier(c *choices)       { c.attributes = "" }
func ignoringTests(c *choices)        { c.filter = ", except: {kind: [test]}" }

func storyStart() time.Time { return time.Date(2025, 11, 1, 0, 0, 0, 0, time.UTC) }

// sendRecords sends records such as "a PICKED_UP 1 rider=Kim sent=5", with the hour of the event and further members. sent is
// the hour of a record that is later than its event.
func (w *world) sendRecords(text string) {
	at := func(hour string) time.Time {
		n, err := strconv.Atoi(hour)
		require.NoError(w.t, err)
		return storyStart().Add(time.Duration(n) * time.Hour)
	}
	for record := range strings.SplitSeq(text, ", ") {
		words := strings.Fields(record)
		r := kafka.Record{Key: []byte(words[0]), Timestamp: at(words[2])}
		r.Value = fmt.Appendf(nil, `{"parcel":%q,"state":%q,"at":%q`, words[0], words[1], r.Timestamp.Format(time.DateTime))
		for _, member := range words[3:] {
			if name, value, _ := strings.Cut(member, "="); name == "sent" {
				r.Timestamp = at(value)
			} else {
				r.Value = fmt.Appendf(r.Value, `,%q:%q`, name, value)
			}
		}
		r.Value = append(r.Value, '}')
		w.pending = append(w.pending, sourceRecord{Record: r})
		w.arrive(1)
	}
}

// world returns the table two days after the last record, with the right profile.
func (c cutStory) world(t *testing.T) *world {
	t.Helper()
	w := &world{Rand: rand.New(rand.NewPCG(1, 1)), t: t, rt: &caseT{TB: t}, ids: map[string]bool{}}
	right := choices{id: "parcel", region: "to", zone: "UTC", order: counting.ByEventTime, attributes: "attributes: {courier: rider}"}
	first := right
	if c.mistake != nil {
		c.mistake(&first)
	}
	w.configure(first)
	w.sendRecords(c.records)
	w.tick(48 * time.Hour)
	if c.reduced {
		w.reduceEndings()
	}
	w.configure(right)
	w.sourceStart = c.deleted
	for _, r := range w.arrived[:c.deleted] {
		w.inputStart = max(w.inputStart, r.inputEnd)
	}
	return w
}

func (c cutStory) require(t *testing.T) {
	t.Helper()
	w := c.world(t)

	run := w.runOnce()

	require.Equal(t, c.want, describeReport(run.after["a"]))
	require.Equal(t, c.stale, run.report.StaleSummaries)
	require.NoError(t, run.report.Err(), "the exit code")
	require.Empty(t, w.runOnce().replaced, "a second run")
}

// describeReport returns the outcome, the hours, the region and the courier of each summary.
func describeReport(o outcome) string {
	hour := func(at int64) float64 { return time.Unix(0, at).Sub(storyStart()).Hours() }
	var lines []string
	for _, l := range o.report {
		courier := strings.NewReplacer("map[", "", "courier:", "", "]", "").Replace(l.Attributes)
		line := fmt.Sprintf("%s %v-%v %s %s", l.Outcome, hour(l.OpenedAt), hour(l.ClosedAt), l.Region, courier)
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return strings.Join(lines, ", ")
}

func TestARunWritesASummaryOnlyIfTheRetainedRecordsProveTheOldOneWrong(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]cutStory{
		"all records give the result of a recount": {
			mistake: courierFromSignature, records: "z CREATED 0, a CREATED 1, a DELIVERED 2 signed_by=Lee", deleted: 1, want: "DELIVERED 1-2",
		},
		"the record with the courier is deleted": {
			mistake: courierFromSignature, records: "a CREATED 0, a PICKED_UP 1 rider=Kim, a DELIVERED 2 signed_by=Kim", deleted: 2,
			want: "DELIVERED 0-2 Kim", stale: 1,
		},
		"a value comes from an event after all deleted ones": {
			mistake: courierFromSignature, records: "a CREATED 0, a PICKED_UP 1 rider=Kim, a DELIVERED 2 signed_by=Lee", deleted: 1,
			want: "DELIVERED 0-2 Kim",
		},
		"a value comes from an event before a deleted one": {
			mistake: courierFromSignature, records: "a CREATED 0, a AT_HUB 2 rider=Lee, a PICKED_UP 1 rider=Kim sent=3, a DELIVERED 4 signed_by=Lee", deleted: 2,
			want: "DELIVERED 0-4 Lee", stale: 1,
		},
		"a value comes from an overruled event": {
			mistake: courierFromSignature, records: "a CREATED 0, a PICKED_UP 1 rider=Kim, a DELIVERED 2 signed_by=Kim, a RATED 3 rider=Lee", deleted: 2,
			want: "DELIVERED 0-2 Kim", stale: 1,
		},
		"the first retained record opens the delivery": {
			mistake: ignoringTests, records: "z CREATED 0, a CREATED 1 kind=test, z PICKED_UP 1, a CREATED 100, a DELIVERED 101", deleted: 1,
			want: "DELIVERED 1-101",
		},
		"the summary lacks such a value": {
			mistake: withoutCourier, records: "a CREATED 0, a AT_HUB 2, a PICKED_UP 1 rider=Kim sent=3, a DELIVERED 4", deleted: 2, want: "DELIVERED 0-4 Kim",
		},
		"another outcome": {
			mistake: ignoringTests, records: "a CREATED 0 to=north, a DELIVERED 2, a CANCELLED 3 kind=test", deleted: 1, want: "CANCELLED 0-3 north",
		},
		"another closing time": {
			mistake: ignoringTests, records: "a CREATED 0 to=north, a DELIVERED 2 kind=test, a DELIVERED 3", deleted: 1, want: "DELIVERED 0-2 north",
		},
		"another opening": {
			mistake: ignoringTests, records: "z CREATED 0, a PICKED_UP 30, a CREATED 0 kind=test sent=31, a DELIVERED 32", deleted: 1, want: "DELIVERED 0-32",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.require(t)
		})
	}
}

func TestARepeatedEventOfAForgottenDeliveryDoesNotOpenTheNextOne(t *testing.T) {
	t.Parallel()
	cutStory{
		records: "a CREATED 0 to=north, a PICKED_UP 1, a DELIVERED 2, a PICKED_UP 1 sent=96, a CREATED 120, a DELIVERED 122", deleted: 3, reduced: true,
		want: "DELIVERED 0-2 north, DELIVERED 120-122", stale: 1,
	}.require(t)
}

// The second CREATED is neither the first nor the last one of the joined deliveries, so their timeline does not show it.
func TestALateOpeningOfAForgottenDeliveryDoesNotOpenOneWithARepeatedFirstStatus(t *testing.T) {
	t.Parallel()
	cutStory{
		records: "a DELIVERED 2, a CREATED 0 sent=50, z CREATED 800, a CREATED 801, a CREATED 802", deleted: 1,
		want: "DELIVERED 0-2", stale: 1,
	}.require(t)
}

func TestARunCompletesAnOverwrittenDeliveryOnlyIfNoRecordIsDeleted(t *testing.T) {
	t.Parallel()
	const records = "z CREATED 0, a CREATED 1, a DELIVERED 2 rider=Kim, a CREATED 100, a DELIVERED 102 rider=Lee"
	for deleted, want := range []string{"DELIVERED 1-2 Kim, DELIVERED 100-102 Lee", "DELIVERED 1-2, DELIVERED 100-102 Lee"} {
		cutStory{mistake: withoutCourier, records: records, deleted: deleted, reduced: true, want: want, stale: int64(deleted)}.require(t)
	}
}

// The ending has only the second delivery, and the retained records of the first one all follow the cut.
func TestARunKeepsTheSummaryOfAForgottenDeliveryWhoseFirstStatusIsDeleted(t *testing.T) {
	t.Parallel()
	cutStory{
		records: "a CREATED 0 to=north, z CREATED 1, a PICKED_UP 5, a DELIVERED 6, a CREATED 100, a DELIVERED 102", deleted: 1, reduced: true,
		want: "DELIVERED 0-6 north, DELIVERED 100-102",
	}.require(t)
}

// The ending has expired, and only the ignored repeat of the outcome is less than 30 days old.
func TestARunKeepsTheSummaryOfAnIDThatTheTableHasForgotten(t *testing.T) {
	t.Parallel()
	cutStory{
		mistake: ignoringTests, records: "a CREATED 0 to=north, a PICKED_UP 5, a DELIVERED 6, a DELIVERED 100 kind=test, z CREATED 750", deleted: 1,
		want: "DELIVERED 0-6 north", stale: 1,
	}.require(t)
}

func TestAWholeReturnWithoutAnEarlierDeliveryLosesAMisreadCourier(t *testing.T) {
	t.Parallel()
	cutStory{mistake: courierFromSignature, records: "a PICKED_UP 1, a RETURNED 2 signed_by=Kim", want: "RETURNED 1-2"}.require(t)
}

// The protection has overruled the scan of the first delivery, so only that delivery needs a new summary.
func TestANewSummaryOfAnEarlierDeliveryLeavesTheCourierOfTheNextOne(t *testing.T) {
	t.Parallel()
	cutStory{
		mistake: func(c *choices) {
			c.attributes, c.marks = "attributes: {courier: signed_by}", "protect: {DELIVERED: 6h}"
		},
		records: "a CREATED 0, a DELIVERED 1, a AT_HUB 2, a DELIVERED 3, a CREATED 100, a PICKED_UP 101 rider=Kim, a DELIVERED 102 signed_by=Kim",
		deleted: 6, want: "DELIVERED 0-3, DELIVERED 100-102 Kim", stale: 1,
	}.require(t)
}

func TestARunCorrectsALiveDeliveryWhoseLatestRecordIsRetained(t *testing.T) {
	t.Parallel()
	w := cutStory{mistake: ignoringTests, records: "a CREATED 0 to=north, a PICKED_UP 1 kind=test rider=Kim", deleted: 1}.world(t)

	run := w.runOnce()

	require.Equal(t, "CREATED", run.before["a"].status)
	got := run.after["a"]
	require.Equal(t, []string{"PICKED_UP", "north", "Kim"}, []string{got.status, got.region, w.table.Row("a").Attributes.Get("courier")})
}

func TestAfterAnUpgradeARunGivesAnEvictedReturnItsOrderID(t *testing.T) {
	t.Parallel()
	const marks = "extends: built-in"
	w := &world{Rand: rand.New(rand.NewPCG(1, 1)), t: t, rt: t, ids: map[string]bool{}, direct: true}
	w.upgrade(release{marks, counting.InheritingReturns})
	w.sendStep("a", "CREATED", 0, `,"order_id":"O-1"`)
	w.sendStep("a", "DELIVERED", 1, "")
	w.sendStep("a", "RETURNED", 72, "")
	w.sendStep("z", "CREATED", 150, "")
	w.upgrade(release{marks: marks})
	orderOfReturn := func() string {
		report := w.outcomes()["a"].report
		require.Len(t, report, 2)
		return report[1].OrderID
	}
	require.Empty(t, orderOfReturn())

	w.finish(w.begin(), completed)

	require.Equal(t, "O-1", orderOfReturn())
	require.Empty(t, w.begin().batch.Pending, "a second run")
}

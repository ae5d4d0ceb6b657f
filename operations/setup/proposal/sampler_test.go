package proposal_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
	"deliverystat/operations/setup/proposal"
)

// waves returns a file in which all deliveries take a step before any takes the next, ten hours later. format takes
// the number of the delivery, the status, the time and the number of the record.
func waves(deliveries int, format string, statuses ...string) *recordList {
	var file recordList
	for step, status := range statuses {
		for d := range deliveries {
			file.Add(&samples.Record{Value: fmt.Appendf(nil, format, d, status, 1773478800+36000*step+d, len(file.records))})
		}
	}
	return &file
}

const scan = `{"parcel_id":%[1]d,"state":%[2]q,"at":%[3]d}`

func proposalOf(t *testing.T, file *recordList) *proposal.Proposal {
	t.Helper()
	p, err := proposal.Propose(file.source("a file"), file.given)
	require.NoError(t, err)
	return p
}

func TestALongFileIsSampledByDelivery(t *testing.T) {
	testtier.Slow(t)
	file := waves(11_000, scan, "zulu", "alfa", "mike", "delivered")
	for _, rare := range []string{
		`{"parcel_id":20000,"state":"customs","at":1773550000}`,
		`{"parcel_id":20000,"state":"mike","at":1773560000}`,
		`{"parcel_id":20001,"state":"zulu","at":1773560000,"is_deleted":true}`,
	} {
		file.Add(&samples.Record{Value: []byte(rare)})
	}

	p := proposalOf(t, file)

	require.Contains(t, p.YAML, "{name: ALFA} # 2000 reached, 2000 moved on, 0 still here")
	require.Contains(t, p.YAML, "{name: CUSTOMS} # 1 reached, 1 moved on, 0 still here")
	require.Contains(t, p.YAML, "is_deleted")
	live, _ := statusesOf(p)
	require.Equal(t, []string{"ZULU", "ALFA", "CUSTOMS", "MIKE"}, live)
}

func TestAWrongIDInTheFirstRecordsIsCorrected(t *testing.T) {
	testtier.Slow(t)
	file := waves(11_000, `{"id":"e%[4]d","barcode":"b%[1]d","state":%[2]q,"at":%[3]d}`, "created", "delivered")

	p := proposalOf(t, file)

	require.Contains(t, p.Assumed, "delivery_id: barcode")
	require.Contains(t, p.YAML, "live: none; closed: DELIVERED 4000\n")

	pipe := file.source("a pipe")
	pipe.Repeatable = false
	p, err := proposal.Propose(pipe, nil)
	require.NoError(t, err)
	require.True(t, p.InDoubt)
	require.NoError(t, file.Keep([]byte(p.YAML)))
	p, err = proposal.Propose(pipe, file.given)
	require.NoError(t, err)
	require.False(t, p.InDoubt)
	require.Contains(t, p.YAML, "live: none; closed: DELIVERED 4000\n")
}

func TestASampleOfAChangeStreamHasTheDeletesOfItsDeliveries(t *testing.T) {
	testtier.Slow(t)
	const change = `{"op":%q,%s,"source":{"connector":"postgresql","ts_ms":%d,"lsn":%[3]d}}`
	var file recordList
	for _, step := range [][2]string{
		{"c", `"before":null,"after":{"id":ID,"status":"created"}`},
		{"u", `"before":null,"after":{"id":ID,"status":"assigned"}`},
		{"d", `"before":{"id":ID},"after":null`},
	} {
		for d := range 3000 {
			key, rows := fmt.Appendf(nil, `{"id":%d}`, d), strings.ReplaceAll(step[1], "ID", fmt.Sprint(d))
			file.Add(&samples.Record{Key: key, Value: fmt.Appendf(nil, change, step[0], rows, 1773478800000+len(file.records))})
			if step[0] == "d" {
				file.Add(&samples.Record{Key: key})
			}
		}
	}

	p := proposalOf(t, &file)

	require.Contains(t, p.YAML, "2000 deliveries with their 8000 records")
	require.Contains(t, p.YAML, "live: none; closed: none\n")
}

func TestBatchesOfDeliveriesAreSampledInOnePiece(t *testing.T) {
	testtier.Slow(t)
	var file recordList
	for i := range 10_002 {
		status := []string{"created", "delivered"}[i%2]
		first, second := fmt.Sprintf(scan, i, status, 1773478800+i), fmt.Sprintf(scan, i^1, status, 1773478800+i)
		file.Add(&samples.Record{Value: []byte(`{"scans":[` + first + "," + second + "]}")})
	}

	p := proposalOf(t, &file)

	require.Contains(t, p.Assumed, "events: scans")
	require.Contains(t, p.YAML, "live: none; closed: DELIVERED 8000\n")
}

func TestCutDeliveriesStillOrderTheStatuses(t *testing.T) {
	statuses := []string{"zulu", "alfa", "mike", "echo", "delivered"}
	var file recordList
	for step, deliveries := range []int{30, 5, 40, 10} { // each delivery shows only one step
		for range deliveries {
			id := len(file.records)
			file.Add(&samples.Record{Value: fmt.Appendf(nil, scan, id, statuses[step], 1773478800)})
			file.Add(&samples.Record{Value: fmt.Appendf(nil, scan, id, statuses[step+1], 1773514800)})
		}
	}

	live, _ := statusesOf(proposalOf(t, &file))

	require.Equal(t, []string{"ZULU", "ALFA", "MIKE", "ECHO"}, live)
}

func TestAPriceIsNoID(t *testing.T) {
	for _, price := range []string{`%d.49`, `"%d.49"`, `"1.%d9E+01"`, `"%d,50 €"`, `"$1,1%d.05"`} {
		var file recordList
		for line := range 24 { // one row for each article of an order
			file.Add(&samples.Record{Value: fmt.Appendf(nil, `{"order_id":%d,"status":%q,"at":1773478800,"price":`+price+"}",
				line/2, []string{"created", "assigned", "picked_up", "delivered"}[line/2%4], 10+line%19)})
		}

		p := proposalOf(t, &file)

		require.Contains(t, p.Assumed, "delivery_id: order_id", price)
		require.Contains(t, p.YAML, "24 records, 12 deliveries")
	}
}

func TestAnIDThatIsNotNamedLikeOneIsAQuestion(t *testing.T) {
	for member, inDoubt := range map[string]bool{
		`"cents":%[1]d`: true, `"barcode":%[1]d`: false, `"shipment_id":"%[1]d.1"`: false, `"order_id":"%[1]d.0"`: false,
	} {
		file := waves(10, "{"+member+`,"state":%[2]q,"at":%[3]d}`, "created", "delivered")

		p := proposalOf(t, file)

		require.Equal(t, inDoubt, p.InDoubt, p.YAML)
		require.NoError(t, file.Keep([]byte(p.YAML)))
		require.False(t, proposalOf(t, file).InDoubt, "the user has answered")
	}
}

func TestAConstantIsNoDimension(t *testing.T) {
	const event = `{"parcel_id":%[1]d,"state":%[2]q,"at":%[3]d,"country":"FR","carrier":"own","city":"c%[1]d"}`

	p := proposalOf(t, waves(10, event, "created", "delivered"))

	require.Contains(t, p.Assumed, "region: city")
	require.Contains(t, p.YAML, "Not mapped: country (1 value), carrier (1 value).")
	require.Equal(t, []string{"region"}, p.Dimensions)
}

func TestThresholdsSayWhenTheSampleIsTooShort(t *testing.T) {
	const native = `{"delivery_id":"%[1]d","status":%[2]q,"occurred_at":%[3]d}`

	few := proposalOf(t, waves(19, native, "CREATED", "DELIVERED"))
	require.True(t, few.Native)
	require.Empty(t, few.StuckAfter)
	require.Contains(t, few.YAML, "# The sample is too short to propose stuck-after")

	brief := proposalOf(t, waves(20, native, "CREATED", "DELIVERED"))
	require.True(t, brief.TooShort)
	require.Contains(t, brief.YAML, "stuck-after may be too low")

	enough := proposalOf(t, waves(20, native, "CREATED", "ASSIGNED", "ASSIGNED", "PICKED_UP", "DELIVERED"))
	require.False(t, enough.TooShort)
	require.Contains(t, enough.StuckAfter, "UNKNOWN=36h,CREATED=18h,ASSIGNED=36h,", "a repeated status continues a wait")
}

func TestAScheduledDeliveryWaitsFromItsStart(t *testing.T) {
	const event = `{"delivery_id":"%[1]d","status":%[2]q,"occurred_at":%[3]d,"starts_at":1773514200}`

	p := proposalOf(t, waves(20, event, "CREATED", "DELIVERED"))

	require.Contains(t, p.StuckAfter, "CREATED=15m,", "the start is ten minutes before the second step")
}

package reconcile_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// secondJob runs the job twice with any exit code, and returns the second report.
func (f *fleet) secondJob(export string) (report gjson.Result) {
	f.t.Helper()
	for range 2 {
		report = gjson.Parse(f.Reconcile(f.t, export, f.profile, "--as-of=now", "--repair", "--record=15m", "--output=json").Stdout)
	}
	return report
}

// assigned sends so many deliveries of Kim, and returns their rows. row is called with each ID and its index.
func (f *fleet) assigned(n int, row func(id string, i int) string) (export string) {
	var events []clitest.Record
	for i := range n {
		id := fmt.Sprint("d", i)
		events = append(events, f.event(id, "ASSIGNED", 1, "Kim"))
		export += row(id, i)
	}
	clitest.Send(f.t, f.Address, events...)
	return fleetHeader + export
}

func TestARowThatWaitsForAPersonGivesNoAttribute(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	export := f.assigned(100, func(id string, i int) string {
		switch {
		case i < 15: // one statement
			return f.row(id, "RETURNING", 30, "")
		case i == 99: // a lost reassignment
			return f.row(id, "ASSIGNED", 10, "Lee")
		}
		return f.row(id, "ASSIGNED", 1, "Kim")
	})

	report := f.secondJob(export)

	require.EqualValues(t, 15, report.Get(`differences.#(left=="large_share")#|#`).Int())
	require.Equal(t, "[15,1,[84,0,16,0]]", figures(report))
	f.awaitCouriers(map[string]string{"d0": "Kim", "d14": "Kim", "d99": "Lee"})

	f.reconcile(export, "--repair")
	f.awaitCouriers(map[string]string{"d0": "", "d14": ""})
}

// The copy lacks today's orders, and has other couriers for some of the rest.
func TestAStagingCopyGivesNoAttribute(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	export := f.assigned(100, func(id string, i int) string {
		switch {
		case i < 20:
			return f.row(id, "ASSIGNED", 10, "Lee")
		case i < 60:
			return f.row(id, "ASSIGNED", 1, "Kim")
		}
		return ""
	})

	require.Equal(t, "[20,0,[40,0,20,0]]", figures(f.secondJob(export)))
	f.awaitCouriers(map[string]string{"d0": "Kim"})
}

// The column has the rider's ID, and the events have the name.
func TestTheFillsOfTheJobDoNotVouchForAColumn(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, namedAtFirst := range map[string]bool{"a few events come first": true, "the fills come first": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, clitest.ServeFor(t, "1"))
			var unnamed, named []clitest.Record
			before, after := fleetHeader, fleetHeader
			for i := range 40 {
				id := fmt.Sprint("d", i)
				unnamed, before = append(unnamed, f.event(id, "ASSIGNED", 1, "")), before+f.row(id, "ASSIGNED", 1, "17")
				if i < 6 {
					named, after = append(named, f.event(id, "PICKED_UP", 5, "Kim")), after+f.row(id, "PICKED_UP", 5, "17")
				} else {
					after += f.row(id, "ASSIGNED", 1, "17")
				}
			}
			clitest.Send(t, f.Address, unnamed...)
			filled := ""
			if !namedAtFirst {
				f.job(before)
				filled = "17"
			}
			clitest.Send(t, f.Address, named...)

			report := f.secondJob(after)

			require.True(t, report.Get("attributes.columns.0.disputed").Bool())
			require.Contains(t, report.Get("attributes.advice.0").Str, "contradicts 6 of 6 values of courier that events have carried")
			f.awaitCouriers(map[string]string{"d0": "Kim", "d5": "Kim", "d39": filled})
		})
	}
}

func TestPaddingIsNotStored(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	// Release 0.10.0 has stored the padding of an export in this way.
	earlier := clitest.Record{Key: "padded", Value: fmt.Sprintf(`{"deliverystat_correction":{"kind":"replace"},`+
		`"delivery_id":"deliverystat-attributes","retract":[],"add":[],"attributes_of":"padded",`+
		`"attributes":[{"name":"courier","value":"Ahn   ","at":%q,"rank":9}],"by":"job","as_of":%[1]q,"newest_row":%[1]q}`,
		f.at(1).Format(time.RFC3339))}
	clitest.Send(t, f.Address, f.event("lacking", "ASSIGNED", 1, ""), f.event("padded", "ASSIGNED", 1, ""), earlier)
	f.awaitCouriers(map[string]string{"padded": "Ahn   "})
	export := closingsHeader + f.row("lacking", "ASSIGNED", 1, `"Lee   "`, "") + f.row("padded", "ASSIGNED", 1, `"Ahn   "`, "") +
		f.closedRow("unseen", 1, `"Park  "`)

	f.secondJob(export)

	f.awaitCouriers(map[string]string{"lacking": "Lee", "padded": "Ahn", "unseen": "Park"})
	require.Equal(t, "[0,0,[3,0,0,0]]", figures(f.job(export)))
}

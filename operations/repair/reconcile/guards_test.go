package reconcile

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// refusals returns the guards that refuse to apply the export.
func (x *exampleTable) refusals() (guards []string) {
	x.t.Helper()
	c := x.comparer()
	all := []*corrections.Refusal{c.checkEmpty(true), c.checkZone(), c.checkAge(true), c.checkIDs(x.report())}
	for _, r := range append(all, c.checkCorrections(c.report(model.Position{}), x.options())...) {
		if r != nil {
			guards = append(guards, string(r.Guard))
		}
	}
	return slices.Compact(guards)
}

// limit says how many affected deliveries a guard refuses, beside so many that agree. It accepts one less.
type limit struct{ affected, agreeing int }

func TestEachGuardRefusesFromItsLimit(t *testing.T) {
	const live, closed = "CREATED 19:00 region=seoul", "DELIVERED 01:00 region=seoul"
	most := []limit{{5, 1}, {8, 7}}            // at least 5, and over half
	overATenth := []limit{{11, 20}, {13, 108}} // and over 10
	mostOrATenth := slices.Concat(most, overATenth)
	halfOrATenth := append([]limit{{3, 2}}, overATenth...)
	for name, c := range map[string]struct {
		example         // N is the number of affected deliveries
		agreeing, guard string
		limits          []limit
	}{
		"backwards": {
			example{events: "N*a PICKED_UP 10:00", rows: "N*a CREATED 11:00"}, live, "mass-change", mostOrATenth,
		},
		"reopened": {
			example{events: "N*a DELIVERED 10:00", rows: "N*a PICKED_UP 11:00"}, live, "mass-change", most,
		},
		"other outcomes": {
			example{events: "N*a DELIVERED 10:00", rows: "N*a FAILED 11:00"}, closed, "mass-change", overATenth,
		},
		"later closings": {
			example{events: "N*a DELIVERED 10:00", rows: "N*a DELIVERED 13:07 closed_at=13:07"},
			closed, "mass-change", mostOrATenth,
		},
		"closings before other events": {
			example{events: "N*a CREATED 09:00; N*a DELIVERED 10:00", rows: "N*a DELIVERED 10:00 closed_at=08:07"},
			closed, "mass-change", most,
		},
		"other attributes": {
			example{events: "N*a CREATED 10:00 region=busan", rows: "N*a CREATED 10:00 region=seoul"},
			live, "mass-change", most,
		},
		"other promises": {
			example{events: "N*a CREATED 10:00 promised_by=21:00", rows: "N*a CREATED 10:00 promised_by=21:07"},
			live, "mass-change", mostOrATenth,
		},
		"other promises of closed deliveries": {
			example{events: "N*a DELIVERED 10:00 promised_by=11:00", rows: "N*a DELIVERED 10:00 promised_by=11:07"},
			closed, "mass-change", most,
		},
		"other starts of the status": {
			example{events: "N*a CREATED 10:00", rows: "N*a CREATED 08:07"},
			live, "mass-change",
			[]limit{{11, 1}, {15, 14}},
		},
		"marked as removed": {
			example{events: "N*a CREATED 10:00", rows: "N*a CREATED 10:00 removed=true"}, live, "mass-change", most,
		},
		"all live rows marked as removed": {
			example{events: "N*a CREATED 10:00", rows: "N*a CREATED 10:00 removed=true"},
			closed, "mass-change",
			[]limit{{5, 20}},
		},
		"absent": {
			example{events: "N*a CREATED 10:00", flags: "--close-missing"}, live, "mass-close", halfOrATenth,
		},
		"closed and absent": {
			example{events: "N*a DELIVERED 10:00", rows: "z CREATED 19:00", flags: "--remove-missing"},
			closed, "mass-close", halfOrATenth,
		},
		"newer than every row": {
			example{events: "N*a ASSIGNED 19:20", rows: "N*a CREATED 10:00", flags: "--close-missing"},
			live, "mass-close",
			[]limit{{11, 20}},
		},
		"an absent region": {
			example{events: "N*a CREATED 10:00 region=busan; 2*b CREATED 10:00 region=ulsan", flags: "--close-missing"},
			live, "missing-region",
			[]limit{{5, 20}},
		},
		"an absent region of closed deliveries": {
			example{events: "N*a DELIVERED 10:00 region=busan", flags: "--remove-missing"},
			closed, "missing-region",
			[]limit{{5, 20}},
		},
		"a renamed region": {
			example{events: "N*a CREATED 10:00 region=busan", rows: "N*a CREATED 10:00 region=pusan"},
			live, "missing-region",
			[]limit{{5, 20}},
		},
		"other IDs": {
			example{events: "N*a CREATED 10:00", rows: "20*b CREATED 11:00"}, live, "ids", []limit{{11, 1}, {15, 14}},
		},
		"other IDs at the same times": {
			example{events: "N*a CREATED 10:00", rows: "N*b CREATED 10:00:01"},
			live, "ids",
			append([]limit{{5, 0}}, overATenth...),
		},
		"IDs of other characters": {
			example{events: "N*a CREATED 10:00", rows: "N*A- CREATED 11:00"}, live, "ids", []limit{{5, 0}},
		},
		"rows before their events": {
			example{
				events: "N*a CREATED 10:00; 33*b CREATED 10:00",
				rows:   "N*a CREATED updated_at=09:04; 33*b CREATED updated_at=09:07",
			},
			live, "zone",
			[]limit{{12, 0}, {20, 1}},
		},
		"rows in another zone": {
			example{events: "N*a CREATED 10:00", rows: "N*a CREATED updated_at=15:45:40"},
			live, "zone",
			[]limit{{10, 0}},
		},
		"closings in another zone": {
			example{events: "N*a DELIVERED 15:00", rows: "N*a DELIVERED 15:00 closed_at=01:00"},
			live, "zone",
			[]limit{{10, 20}},
		},
		"promises in another zone": {
			example{events: "N*a CREATED 10:00 promised_by=12:00", rows: "N*a CREATED 10:00 promised_by=21:00"},
			live, "zone",
			[]limit{{10, 20}},
		},
		"no rows": {example{events: "N*a CREATED 10:00; b DELIVERED 10:00"}, live, "empty", []limit{{1, 0}}},
	} {
		t.Run(name, func(t *testing.T) {
			refusals := func(affected, agreeing int) []string {
				x := c.example
				others := fmt.Sprintf("; %d*other %s", agreeing, c.agreeing)
				x.events = strings.ReplaceAll(x.events, "N*", fmt.Sprint(affected, "*")) + others
				x.rows = strings.ReplaceAll(x.rows, "N*", fmt.Sprint(affected, "*")) + others
				return x.count(t).refusals()
			}
			for _, l := range c.limits {
				require.Equal(t, []string{c.guard}, refusals(l.affected, l.agreeing), "%+v", l)
				require.Empty(t, refusals(l.affected-1, l.agreeing), "%+v", l)
			}
		})
	}
}

func TestNoGuardRefusesAnOrdinaryRepair(t *testing.T) {
	const seoul, closed = "; 9*z CREATED 19:00 region=seoul", "; y DELIVERED 01:00"
	for name, x := range map[string]example{
		"a first day":       {rows: "12*a CREATED 10:00"},
		"lost steps":        {events: "12*a CREATED 10:00", rows: "12*a PICKED_UP 11:00"},
		"lost closings":     {events: "12*a CREATED 10:00", rows: "12*a DELIVERED 11:00"},
		"late reports":      {events: "12*a CREATED 07:00; 12*a DELIVERED 10:00" + seoul, rows: "12*a DELIVERED 08:07" + seoul},
		"lost regions":      {events: "12*a CREATED 10:00", rows: "12*a CREATED 10:00 region=seoul"},
		"lost promises":     {events: "12*a CREATED 10:00", rows: "12*a CREATED 10:00 promised_by=21:00"},
		"lost old promises": {events: "12*a DELIVERED 10:00", rows: "12*a DELIVERED 10:00 promised_by=21:00"},
		"abandoned":         {events: "12*a PICKED_UP 10:00-7d", rows: "12*a ASSIGNED 11:00"},
		"closed by hand":    {events: "12*a CREATED 10:00; 12*a FAILED 11:00 by=close", rows: "12*a CREATED 10:00"},
		"reused IDs":        {events: "12*a DELIVERED 10:00-3d", rows: "12*a CREATED 11:00"},
		"absent, but kept":  {events: "12*a CREATED 10:00" + seoul, rows: seoul},
		"empty and partial": {events: "12*a CREATED 10:00", flags: "--partial"},
		"closed, but kept": {
			events: "12*a DELIVERED 10:00 region=busan" + closed + seoul, rows: closed + seoul,
			flags: "--close-missing",
		},
		"a part of a region is absent": {
			events: "6*a CREATED 10:00 region=seoul" + seoul, rows: seoul, flags: "--remove-missing",
		},
		"a part of a region has moved": {
			events: "6*a CREATED 10:00 region=seoul" + seoul, rows: "6*a CREATED 10:00 region=suwon" + seoul,
		},
		"a job updates closed rows after an hour": {
			events: "12*a DELIVERED 10:00; b CREATED 10:00",
			rows:   "12*a DELIVERED updated_at=11:00; b CREATED updated_at=10:00",
		},
		"half of the updates take an hour": {
			events: "12*a CREATED 10:00; 12*b CREATED 10:00",
			rows:   "12*a CREATED updated_at=11:00; 12*b CREATED updated_at=10:07",
		},
	} {
		require.Empty(t, x.count(t).refusals(), name)
	}
}

func TestAnExportMayBeAnHourYoungerThanTheAllowedLateness(t *testing.T) {
	table := example{events: "a CREATED 10:00-2d", rows: "a CREATED 10:00-2d"}.count(t)

	table.asOf = exampleTime(t, "21:02-1d")
	require.Empty(t, table.refusals())
	table.asOf = exampleTime(t, "21:00-1d")
	require.Equal(t, []string{"age"}, table.refusals())
}

func TestAnOldExportWithARecentDateRevivesNothing(t *testing.T) {
	const old = "10*a CREATED 10:00-40d"

	require.Equal(t, []string{"age"}, example{events: "11*b CREATED 10:00", rows: old}.count(t).refusals())
	require.Empty(t, example{events: "10*b CREATED 10:00", rows: old}.count(t).refusals())
}

func TestRowsFromTheFutureShowAZoneOnlyIfTheyAreMany(t *testing.T) {
	for rows, least := range map[int]int{100: 10, 20_000: 20} {
		file := &corrections.File{Rows: make([]corrections.Row, rows), Future: least}
		require.Equal(t, corrections.GuardZone, checkFuture(file).Guard)
		file.Future--
		require.Nil(t, checkFuture(file))
	}
}

func TestNoGuardRefusesToUndoAnEarlierExport(t *testing.T) {
	const right = "12*a CREATED 10:00 region=seoul promised_by=21:00"
	for _, wrong := range []string{
		"12*a PICKED_UP 11:00", "12*a CREATED 10:00 region=busan", "12*a CREATED 10:00 promised_by=22:00",
	} {
		table := example{events: right, rows: wrong}.count(t)
		table.apply()
		table.rows = right

		require.Len(t, table.report().Differences, 12, wrong)
		require.Empty(t, table.refusals(), wrong)
	}
}

func TestTheGuardOfIDsSpeaksBeforeThatOfMassClosings(t *testing.T) {
	for rows, want := range map[string][]string{
		"24*c CREATED 11:00":  {"ids", "mass-close"},
		"24*C- CREATED 13:00": {"ids", "mass-close"},
		"24*c CREATED 13:00":  {"mass-close"}, // an outage
	} {
		x := example{events: "12*a CREATED 10:00; 12*b CREATED 12:00", rows: rows, flags: "--remove-missing --override=mass-close"}

		require.Equal(t, want, x.count(t).refusals(), rows)
	}
}

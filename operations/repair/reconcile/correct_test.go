package reconcile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

// clock returns a time as the examples write it, with "+" if it has a fraction of a second, or "" for 0.
func clock(at int64) string {
	if at == 0 {
		return ""
	}
	t := time.Unix(0, at).UTC()
	text := t.Format("15:04")
	if days := 20 - t.Day(); days != 0 {
		text += fmt.Sprintf("-%dd", days)
	}
	if t.Nanosecond() != 0 {
		text += "+"
	}
	return text
}

// published describes the corrections of an example, with the times that each states.
func (x *exampleTable) published() string {
	var all []string
	c := x.comparer()
	for e := range c.corrections(c.report(model.Position{}), x.options().CloseMissing, &model.Correction{}) {
		mark := e.Correction
		words := []string{x.settings.Lifecycle.Name(e.Status), clock(e.OccurredAt), e.Dimensions[model.Region], mark.Kind}
		for i, at := range []time.Time{mark.ClosedAt, mark.Since, mark.LastEventAt} {
			if !at.IsZero() {
				words = append(words, []string{"closed=", "since=", "last="}[i]+clock(at.UnixNano()))
			}
		}
		if mark.Estimated {
			words = append(words, "estimated")
		}
		all = append(all, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
	}
	return strings.Join(all, "; ")
}

func TestTheEventsOfEachCorrection(t *testing.T) {
	const final = "final: [DELIVERED]"
	for name, c := range map[string]struct{ events, row, profile, want string }{
		"a step":      {"a CREATED 10:00", "ASSIGNED 11:00", "", "ASSIGNED 11:00"},
		"a step back": {"a ASSIGNED 10:00", "CREATED 10:00", "", "CREATED 10:00+ since=10:00"},
		"an attribute": {
			"a CREATED 10:00", "CREATED updated_at=12:00 region=seoul", "", "CREATED 12:00 seoul last=10:00",
		},
		"an early start": {"a CREATED 10:00", "CREATED 08:00", "", "CREATED 10:00+ since=08:00 last=10:00"},
		"a later start": {
			"a CREATED 10:00", "CREATED status_changed_at=12:00", "", "CREATED 12:00 since=12:00 last=12:00",
		},

		"a closing":          {"a CREATED 10:00", "FAILED 11:00", "", "FAILED 11:00"},
		"an unseen closing":  {"", "FAILED 11:00", "", "FAILED 11:00"},
		"an exact closing":   {"a CREATED 10:00", "FAILED 12:00 closed_at=11:00", "", "FAILED 11:00 closed=11:00"},
		"an undated closing": {"a CREATED 10:00", "FAILED updated_at=12:00", "", "FAILED 12:00 closed=10:00 estimated"},
		"an earlier closing": {"a FAILED 10:00", "FAILED 08:00", "", "FAILED 10:00+ closed=08:00"},
		"a closed attribute": {
			"a FAILED 10:00", "FAILED updated_at=12:00 region=seoul", "", "FAILED 10:00+ seoul closed=10:00",
		},
		"another outcome": {"a FAILED 10:00", "RETURNED 11:00", "", "RETURNED 11:00 closed=11:00 estimated"},
		"an outcome that was rated later": {
			"a DELIVERED 10:00-3d", "FAILED updated_at=12:00", "", "FAILED 10:00-3d+ closed=10:00-3d estimated",
		},

		"a reopening": {"a FAILED 10:00 region=seoul", "ASSIGNED 11:00", "", "ASSIGNED 11:00 seoul"},
		"a reused ID": {"a FAILED 19:40-1d region=seoul", "CREATED 19:50", "", "CREATED 19:50"},
		"a restoration": {
			"a CREATED 10:00; a CREATED 12:00 by=remove", "ASSIGNED 11:00", "", "ASSIGNED 12:00+ since=11:00",
		},

		"soon after a final status": {"a DELIVERED 10:00", "ASSIGNED 11:00", final, ""},
		"into the window":           {"a DELIVERED 10:00-1d", "FAILED 11:00-1d", final, ""},
		"a day after a final status": {
			"a DELIVERED 10:00-1d", "ASSIGNED 11:00-1d", final, "CREATED 10:00+; ASSIGNED 10:00+ since=11:00-1d",
		},
		"a new delivery after it": {"a DELIVERED 10:00-2d", "CREATED 11:00", final, "CREATED 11:00"},

		"silent for too short": {"a CREATED 03:00-5d", "CREATED 03:00-5d", "", ""},
		"nearly abandoned":     {"a CREATED 01:00-5d", "CREATED 01:00-5d", "", "CREATED 20:00-1d last=01:00-5d"},
		"scheduled":            {"a CREATED 01:00-5d starts_at=10:00", "CREATED 01:00-5d", "", ""},
		"abandoned":            {"a CREATED 10:00-7d", "CREATED 10:00-7d", "", "CREATED 20:00-1d last=10:00-7d"},
		"old and unseen":       {"", "CREATED 10:00-8d", "", "CREATED 20:00-1d last=10:00-8d; CREATED 10:00-8d"},
		"an old reopening": {
			"a FAILED 09:00-8d", "ASSIGNED 10:00-8d", "", "ASSIGNED 10:00-8d; ASSIGNED 20:00-1d last=10:00-8d",
		},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, c.want, example{events: c.events, rows: "a " + c.row, profile: c.profile}.count(t).published())
		})
	}
}

func TestHowLongARepeatKeepsADeliveryLive(t *testing.T) {
	c := example{}.count(t).comparer()
	for abandonAfter, want := range map[time.Duration]string{
		7 * 24 * time.Hour: "30h0m0s 20:00-1d",
		48 * time.Hour:     "30h0m0s 02:00",
		24 * time.Hour:     "23h0m0s 19:00",
		5 * time.Hour:      "4h30m0s 19:30",
	} {
		c.settings.AbandonAfter = abandonAfter

		require.Equal(t, want, c.keptFor().String()+" "+clock(c.repeatTime()))
	}
}

func TestWhatIsKeptOfARowOfTheTable(t *testing.T) {
	const steps = "a CREATED 09:00; a ASSIGNED 10:00;"
	for name, c := range map[string]struct {
		events, applied, flags string
		origin                 origin
		times                  string // since, closedAt, realAt, realOther, removedAt and correctedAsOf
		byHand                 bool
	}{
		"a repeat":           {"a ASSIGNED 11:00", "", "", byEvent, "10:00,,11:00,09:00,,", false},
		"a repeated closing": {"a FAILED 11:00; a FAILED 12:00", "", "", byEvent, "11:00,11:00,11:00,10:00,,", false},
		"closed by hand":     {"a FAILED 11:00 by=close", "", "", byHand, "11:00,11:00,10:00,10:00,,11:00", false},
		"removed by hand":    {"a ASSIGNED 11:00 by=remove", "", "", byEvent, "10:00,,10:00,09:00,11:00,11:00", true},
		"back after that": {
			"a ASSIGNED 11:00 by=remove; a PICKED_UP 12:00", "", "", byEvent, "12:00,,12:00,10:00,,", false,
		},
		"a corrected step":   {"", "a PICKED_UP 11:00", "", byExport, "11:00,,10:00,10:00,,20:00", false},
		"a corrected region": {"", "a ASSIGNED 10:00 region=seoul", "", byEvent, "10:00,,10:00,09:00,,20:00", false},
		"a dated closing":    {"", "a FAILED 11:00", "", byExport, "11:00,11:00,10:00,10:00,,20:00", false},
		"an undated closing": {
			"", "a FAILED updated_at=11:00", "", byUndatedExport, "11:00,10:00,10:00,10:00,,20:00", false,
		},
		"closed as missing":  {"", "", "--close-missing", byMissing, "10:00,10:00,10:00,10:00,,20:00", false},
		"removed as missing": {"", "", "--remove-missing", byEvent, "10:00,,10:00,09:00,19:30,20:00", false},
		"a corrected region after two closings": {
			"a FAILED 11:00; a FAILED 12:00", "a FAILED 11:00 region=seoul", "", byEvent, "11:00,11:00,11:00,10:00,,20:00", false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			table := example{events: steps + c.events, rows: c.applied, flags: c.flags}.count(t)
			table.apply()

			d := table.comparer().lookup("a")

			var times []string
			for _, at := range []int64{d.since, d.closedAt, d.realAt, d.realOther, d.removedAt, d.correctedAsOf} {
				times = append(times, clock(at))
			}
			require.Equal(t, c.times, strings.Join(times, ","))
			require.Equal(t, []any{c.origin, c.byHand, "09:00"}, []any{d.origin, d.removedByHand, clock(d.opened)})
		})
	}
}

func TestWhichEventFirstContradictsARow(t *testing.T) {
	for events, want := range map[string][]any{ // its time, and whether another follows
		"a ASSIGNED 12:00":                   {"12:00", false},
		"a ASSIGNED 10:00; a ASSIGNED 12:00": {"12:00", false},
		"a ASSIGNED 12:00; a ASSIGNED 13:00": {"12:00", true},
		"a ASSIGNED 10:00; a ASSIGNED 11:00; a ASSIGNED 12:00; a ASSIGNED 13:00":                  {"12:00", true},
		"a ASSIGNED 10:00; a ASSIGNED 12:00; a PICKED_UP 13:00; a ASSIGNED 14:00":                 {"14:00", false},
		"a ASSIGNED 08:00; a CREATED 09:00; a ASSIGNED 10:00; a ASSIGNED 12:00; a ASSIGNED 13:00": {"12:00", true},
	} {
		d := example{events: events, rows: "a FAILED 11:00"}.count(t).comparer().lookup("a")

		require.Equal(t, want, []any{clock(d.contradictedAt), d.tracked}, events)
	}
}

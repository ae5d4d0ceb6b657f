package counting_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

const lockers = `lifecycle:
  - {name: CREATED}
  - {name: DELIVERING}
  - {name: IN_LOCKER, successful: true}
  - {name: RETURNED_TO_DEPOT}
  - {name: RETURNING}
  - {name: DELIVERED, terminal: true}
  - {name: CANCELLED, terminal: true}
  - {name: RETURNED, terminal: true}
  - {name: FAILED, terminal: true}
`

// eventsOf reads events such as "IN_LOCKER 10:00, DELIVERED 18:00 hand". The third word makes a correction: hand and
// export state no time, and a clock time is the stated one.
func eventsOf(l *model.Lifecycle, text string) (events []*model.Event) {
	for one := range strings.SplitSeq(text, ", ") {
		words := strings.Fields(one)
		e := &model.Event{DeliveryID: "D", Status: l.Resolve(words[0]), OccurredAt: clockTime(words[1]).UnixNano()}
		if len(words) > 2 {
			e.Correction = &model.Correction{Kind: model.CorrectionReconcile, AsOf: clockTime(words[1])}
			switch {
			case words[2] == "hand":
				e.Correction.Kind = model.CorrectionClose
			case words[2] == "export":
			case l.Terminal(e.Status):
				e.Correction.ClosedAt = clockTime(words[2])
			default:
				e.Correction.Since = clockTime(words[2])
			}
		}
		e.Hash = l.HashEvent(e)
		events = append(events, e)
	}
	return events
}

func describeArrival(a model.Arrival) string {
	text := "none"
	if a.At != 0 {
		text = time.Unix(0, a.At).UTC().Format("15:04")
	}
	if a.Guessed {
		text += " guessed"
	}
	if a.Returning {
		text += " returning"
	}
	return text
}

func TestTheArrivalIsTheSameInEveryOrder(t *testing.T) {
	const protected, final = "protect: {DELIVERED: 6h}", "final: [DELIVERED, RETURNED]"
	for name, c := range map[string]struct {
		marks, events, want string
		skew                time.Duration
	}{
		"on its way":                     {events: "CREATED 08:00, DELIVERING 09:00", want: "none"},
		"at the door":                    {events: "DELIVERING 09:00, DELIVERED 10:00, DELIVERED 11:00", want: "10:00"},
		"waiting in a locker":            {events: "DELIVERING 09:00, IN_LOCKER 10:00, IN_LOCKER 12:00", want: "10:00"},
		"collected":                      {events: "DELIVERING 09:00, IN_LOCKER 10:00, DELIVERED 18:00", want: "10:00"},
		"a reminder":                     {events: "IN_LOCKER 10:00, REMINDER 12:00, DELIVERED 18:00, RATED 19:00", want: "10:00"},
		"never collected":                {events: "IN_LOCKER 10:00, RETURNING 19:00, DELIVERING 20:00, RETURNED 21:00", want: "10:00 returning"},
		"taken out of the locker":        {events: "IN_LOCKER 10:00, DELIVERING 11:00", want: "none"},
		"moved to another locker":        {events: "IN_LOCKER 10:00, DELIVERING 11:00, IN_LOCKER 12:00, DELIVERED 18:00", want: "12:00"},
		"returned after the delivery":    {events: "DELIVERED 10:00, RETURNING 12:00, RETURNED 15:00", want: "10:00 returning"},
		"a false delivery":               {events: "DELIVERED 10:00, DELIVERING 10:30", want: "none"},
		"a false and a true delivery":    {events: "DELIVERED 10:00, DELIVERING 10:30, DELIVERED 12:00", want: "12:00"},
		"a false delivery and a return":  {events: "DELIVERED 10:00, DELIVERING 10:30, RETURNING 12:00", want: "none returning"},
		"delivered to the sender":        {events: "DELIVERING 09:00, RETURNING 10:00, DELIVERING 11:00, DELIVERED 12:00", want: "none returning"},
		"a second attempt":               {events: "FAILED 10:00, RETURNED_TO_DEPOT 11:00, DELIVERING 14:00, DELIVERED 15:00", want: "15:00"},
		"before a second attempt":        {events: "FAILED 10:00, RETURNED_TO_DEPOT 11:00", want: "none"},
		"withdrawn from the locker":      {events: "IN_LOCKER 10:00, CANCELLED 11:00", want: "none"},
		"an overruled scan":              {marks: protected, events: "DELIVERED 10:00, DELIVERING 11:00, RETURNING 19:00", want: "10:00 returning"},
		"a scan after the protection":    {marks: protected, events: "DELIVERED 10:00, DELIVERING 17:00, RETURNING 19:00", want: "none returning"},
		"a scan after a final status":    {marks: final, events: "DELIVERED 10:00, DELIVERING 11:00, RETURNED 19:00", want: "10:00 returning"},
		"a return within the skew":       {skew: time.Hour, events: "DELIVERED 10:00, RETURNING 10:30, RETURNED 15:00", want: "10:00 returning"},
		"a scan within the skew":         {skew: time.Hour, events: "DELIVERED 10:00, DELIVERING 10:30, RETURNING 15:00", want: "10:00 returning"},
		"closed by hand":                 {events: "DELIVERING 09:00, DELIVERED 12:00 hand", want: "12:00 guessed"},
		"closed by hand, and returned":   {events: "DELIVERING 09:00, DELIVERED 12:00 hand, RETURNING 15:00", want: "12:00 guessed returning"},
		"collected by hand":              {events: "IN_LOCKER 10:00, DELIVERED 12:00 hand", want: "10:00"},
		"an export has the collection":   {events: "IN_LOCKER 10:00, DELIVERED 19:00 18:00", want: "10:00"},
		"an export has the closing":      {events: "DELIVERED 10:00, DELIVERED 12:00 11:30, RETURNING 15:00", want: "11:30 returning"},
		"an export guesses the locker":   {events: "DELIVERING 09:00, IN_LOCKER 12:00 export, DELIVERED 18:00", want: "12:00 guessed"},
		"an export dates the locker":     {events: "DELIVERING 09:00, IN_LOCKER 12:00 10:00, DELIVERED 18:00", want: "10:00"},
		"the real event follows a guess": {events: "IN_LOCKER 10:00, IN_LOCKER 12:00 export", want: "10:00"},
		"a wrong return by hand":         {events: "DELIVERING 09:00, RETURNED 10:00 hand, DELIVERED 11:00", want: "11:00"},
		"a wrong delivery by hand":       {events: "DELIVERING 09:00, DELIVERED 10:00 hand, IN_LOCKER 11:00", want: "11:00"},
	} {
		s := settingsWith(t, lockers+c.marks)
		s.TerminalSkew = c.skew
		events := eventsOf(s.Lifecycle, c.events)
		reference := referencemodel.NewUnbounded(referencemodel.Rules{Lifecycle: s.Lifecycle, Lateness: s.Lateness, TerminalSkew: c.skew})
		for _, e := range events {
			reference.Add(0, referencemodel.Entry{Event: e, Timestamp: e.OccurredAt})
		}

		require.Equal(t, c.want, describeArrival(reference.Arrival("D")), "%s, in the reference model", name)
		inEveryOrder(s, events, func(row *model.Row) { require.Equal(t, c.want, describeArrival(s.Arrival(row)), name) })
	}
}

func TestAReturnAfterTheAllowedLatenessIsANewDeliveryWithoutAnArrival(t *testing.T) {
	s := settingsWith(t, lockers)
	s.Lateness = time.Hour

	row := fold(s, eventsOf(s.Lifecycle, "DELIVERED 10:00, RETURNING 12:00")...)

	require.Equal(t, "none returning", describeArrival(s.Arrival(row)))
}

// endingOf returns what remains of a row after its eviction.
func endingOf(t *testing.T, s *counting.Settings, row *model.Row) *model.Row {
	t.Helper()
	codec := s.NewEndingCodec()
	ending, err := codec.Decode(stored.AppendEnding(nil, 1, codec.Append(nil, row)), 1, model.None)
	require.NoError(t, err)
	return ending
}

func TestAnEndingKeepsTheArrival(t *testing.T) {
	s := settingsWith(t, lockers)
	for events, want := range map[string]string{
		"CREATED 00:00, DELIVERING 01:00, IN_LOCKER 02:00, IN_LOCKER 05:00, DELIVERED 06:00":                   "02:00",
		"CREATED 00:00, IN_LOCKER 01:00, DELIVERING 02:00, IN_LOCKER 03:00, IN_LOCKER 05:00, DELIVERED 06:00":  "03:00",
		"CREATED 00:00, IN_LOCKER 01:00, RETURNING 02:00, DELIVERING 03:00, DELIVERING 04:00, DELIVERED 06:00": "01:00 returning",
	} {
		ending := endingOf(t, s, fold(s, eventsOf(s.Lifecycle, events)...))

		require.Equal(t, want, describeArrival(s.Arrival(ending)), events)
	}
}

func TestAFullHistoryKeepsTheArrival(t *testing.T) {
	s := settingsWith(t, lockers)
	events := "CREATED 00:00, IN_LOCKER 01:00, DELIVERING 01:10, IN_LOCKER 01:20, DELIVERING 01:30, IN_LOCKER 02:00"
	for i := range 40 {
		events += fmt.Sprintf(", REMINDER %02d:%d0, IN_LOCKER %02[1]d:%[2]d5", 3+i/6, i%6)
	}

	row := fold(s, eventsOf(s.Lifecycle, events)...)

	require.True(t, row.Partial())
	require.Equal(t, "02:00", describeArrival(s.Arrival(row)))
}

func TestATableWithoutTheRuleJudgesTheClosing(t *testing.T) {
	own := settingsWith(t, lockers)
	s := own.WithArrivalRulesOf(countingtest.WithoutOutcomeSettings(own.Values()))
	waiting, collected := fold(s, eventsOf(s.Lifecycle, "IN_LOCKER 10:00")...), fold(s, eventsOf(s.Lifecycle, "IN_LOCKER 10:00, DELIVERED 18:00")...)

	require.Equal(t, "none", describeArrival(s.Arrival(waiting)))
	require.Equal(t, "18:00", describeArrival(s.Arrival(collected)))
	require.Zero(t, s.SummaryArrival(collected, s.RowState(collected, counting.NewStreamTime()).Closing()))
	require.False(t, slices.ContainsFunc(s.Values(), func(v model.Setting) bool { return v.Name == "successful" || v.Name == "returns" }))
}

func TestAReplacementThatMovesOnlyTheArrivalChangesAnEvictedDelivery(t *testing.T) {
	s := settingsWith(t, lockers)
	ending := endingOf(t, s, fold(s, eventsOf(s.Lifecycle, "CREATED 00:00, DELIVERED 06:00")...))
	r := &counting.Replacement{DeliveryID: "D"}
	for _, e := range eventsOf(s.Lifecycle, "CREATED 00:00, IN_LOCKER 02:00, DELIVERED 06:00") {
		r.Add = append(r.Add, *e)
	}

	next, changed := s.Replace(nil, ending, r, counting.NewStreamTime())

	require.True(t, changed)
	require.Equal(t, "02:00", describeArrival(s.Arrival(next)))
}

func TestOfTwoCorrectionsWithOneTimeTheSameGivesTheClosingAndTheArrival(t *testing.T) {
	s := settingsWith(t, lockers)
	events := eventsOf(s.Lifecycle, "IN_LOCKER 10:00, DELIVERED 18:00 09:00, DELIVERED 18:00 08:00")
	events[1].Hash, events[2].Hash = 1, 2

	inEveryOrder(s, events, func(row *model.Row) {
		require.Equal(t, clockTime("08:00").UnixNano(), s.ClosedAt(row))
		require.Equal(t, "08:00", describeArrival(s.Arrival(row)))
	})
}

func TestAnOverruledScanDoesNotOrderTheStepsBeforeTheArrival(t *testing.T) {
	s := settingsWith(t, lockers+"protect: {DELIVERED: 1m}")
	s.OrderBy = counting.BySequence
	events := eventsOf(s.Lifecycle, "REMINDER 09:00, DELIVERED 10:00, CREATED 12:00, DELIVERING 10:00, DELIVERED 11:00")
	for i, e := range events {
		e.Sequence, e.Sequenced = int64(i+1), true
	}

	inEveryOrder(s, events, func(row *model.Row) {
		require.Equal(t, clockTime("11:00").UnixNano(), s.ClosedAt(row))
		require.Equal(t, "11:00", describeArrival(s.Arrival(row)))
	})
}

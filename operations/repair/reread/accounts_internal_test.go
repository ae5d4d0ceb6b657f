package reread

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/health/ledger"
	"deliverystat/model"
)

var orders, inputPartition = topicPartition{"orders", 0}, topicPartition{"input", 0}

func newAccounts(row model.CheckpointRow) *accounts {
	return &accounts{input: inputPartition.topic, rows: []*model.CheckpointRow{nil, &row}, scope: func(string) bool { return true }, logs: map[topicPartition]*logAccount{}}
}

func (a *accounts) readFrom(at topicPartition, from int64) {
	a.logs[at] = &logAccount{read: true, from: from, to: math.MaxInt64}
}

// Three events were rejected, at the offsets 10, 11 and 12.
func TestOnlyRepairedEventsAreSettled(t *testing.T) {
	series := model.Series{ID: 7, Source: "orders", Reason: model.MissingField, InSource: true, First: 10, Last: 12, Count: 3}
	for name, test := range map[string]struct {
		from        int64
		deadLetters bool
		failed      []place
		incidents   []model.Incident
		want        []model.Range
	}{
		"all":                                 {0, true, nil, nil, []model.Range{{From: 0, To: 3}}},
		"one is still invalid":                {0, true, []place{{11, 0}}, nil, []model.Range{{From: 0, To: 1}, {From: 2, To: 3}}},
		"its record is invalid as a whole":    {0, true, []place{{12, wholeRecord}}, nil, []model.Range{{From: 0, To: 2}}},
		"another event of the record is":      {0, true, []place{{11, 1}}, nil, []model.Range{{From: 0, To: 3}}},
		"the first is not covered":            {11, true, nil, nil, []model.Range{{From: 1, To: 3}}},
		"no dead letters":                     {10, false, []place{{9, 0}, {13, 0}}, nil, []model.Range{{From: 0, To: 3}}},
		"no dead letters, and one is invalid": {0, false, []place{{12, 0}}, nil, nil},
		"no dead letters, and not covered":    {11, false, nil, nil, nil},
		"no dead letters, and another topic":  {0, false, nil, []model.Incident{{Cause: model.CauseTopicReplaced, Source: "orders"}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAccounts(model.CheckpointRow{Rejected: []model.Series{series}, Incidents: test.incidents})
			a.readFrom(orders, test.from)
			for n := int64(0); n < 3 && test.deadLetters; n++ {
				ticket := ledger.Ticket{InSource: true, Reason: model.MissingField, Series: 7, Number: n}
				a.addDeadLetter(orders, deadLetter{place: place{10 + n, 0}, reread: 10+n >= test.from}, ticket.String())
			}
			for _, p := range test.failed {
				a.fail(origin{orders, p})
			}

			s := a.settle()

			var got []model.Range
			for _, series := range s.reports[1].Series {
				got = append(got, series.Settled...)
			}
			require.Equal(t, test.want, got)
			require.EqualValues(t, 3, s.settled.Rejected+s.left.Rejected)
		})
	}
}

// The offsets 100 to 199 were skipped.
func TestAnIncidentKeepsTheRecordsThatAreNotCounted(t *testing.T) {
	for name, test := range map[string]struct {
		from            int64
		failed          []place
		left, firstLeft int64
	}{
		"none":                  {0, []place{{99, 0}, {200, 0}}, 0, 200},
		"invalid records":       {100, []place{{170, 0}, {150, 0}, {150, 1}}, 2, 150},
		"the head is not read":  {110, []place{{150, 0}}, 11, 100},
		"one is in the ledger":  {0, []place{{120, 0}}, 0, 200},
		"nothing of it is read": {250, nil, 100, 100},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAccounts(model.CheckpointRow{
				Incidents: []model.Incident{{Cause: model.CauseTransactionLost, Source: "orders", From: 100, To: 200, Count: 100}},
				Rejected:  []model.Series{{ID: 7, Source: "orders", Reason: model.Future, Count: 1}},
			})
			a.readFrom(orders, test.from)
			a.addDeadLetter(orders, deadLetter{place: place{120, 0}}, ledger.Ticket{Reason: model.Future, Series: 7}.String())
			for _, p := range test.failed {
				a.fail(origin{orders, p})
			}

			s := a.settle()

			require.Equal(t, test.left, s.left.Skipped)
			var want []model.Repair
			if test.left < 100 {
				want = []model.Repair{{Cause: model.CauseTransactionLost, Source: "orders", From: 100, To: 200, Left: test.left, FirstLeft: test.firstLeft}}
			}
			require.Equal(t, want, s.reports[1].Repairs)
		})
	}
}

func TestMisplacedEventsWithoutDeadLettersKeepTheirIncident(t *testing.T) {
	for repairs, offsets := range map[int][][]int64{1: {{5, 7, 9}}, 0: {{5, 9}, {6, 7, 9}}} {
		for _, deadLetters := range offsets {
			a := newAccounts(model.CheckpointRow{Incidents: []model.Incident{{Cause: model.CauseKeyMismatch, From: 5, To: 10, Count: 3}}})
			for _, offset := range deadLetters {
				a.addDeadLetter(inputPartition, deadLetter{place: place{offset, wholeRecord}, reason: model.KeyMismatch, reread: true}, "")
			}
			require.Len(t, a.settle().reports[1].Repairs, repairs, deadLetters)
		}
	}
}

func TestTheAdviceNamesEachWarningThatRemains(t *testing.T) {
	incidents := []model.Incident{
		{Cause: model.CauseOffsetReset, Source: "orders", From: 300, To: 310, Count: 10}, // is read again
		{Cause: model.CauseTransactionLost, Source: "orders", From: 100, To: 200, Count: 100},
		{Cause: model.CauseKeyMismatch, From: 5, To: 10, Count: 3},
		{Cause: model.CauseTransactionLost, Source: "orders", Partition: 1, From: 4, To: 6, Count: 2},
	}
	advice := func(incidents []model.Incident) string {
		a := newAccounts(model.CheckpointRow{Incidents: incidents})
		a.readFrom(orders, 250)
		return (&Report{Warnings: a.settle().warnings}).adviceAfterRepair()
	}

	require.Empty(t, advice(incidents[:1]))
	require.Regexp(t, "run deliverystat warnings acknowledge events_lost, then deliverystat warnings acknowledge events_misplaced$",
		advice(incidents))
}

func TestARebuiltTableTakesNothingFromBeforeItsInput(t *testing.T) {
	start, settings := time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC), counting.DefaultSettings()
	row := &model.CheckpointRow{Watermark: model.None, Settings: settings.Values(), Endings: model.Endings{Generation: 1, Reach: model.None, InputStart: start.UnixNano()}}

	all := limitsOf([]*model.CheckpointRow{nil, row})

	require.Equal(t, limits{model.None, start.UnixNano() - 1}, all)
	require.NoError(t, all.check(start))
	require.NoError(t, all.check(time.Time{}))
	require.Equal(t, &TooEarlyError{start}, all.check(start.Add(-time.Second)))
	require.Zero(t, all.firstUseful(settings), "the other partition takes everything")

	row.Endings.InputStart, row.Described = counting.NoRecordYet, []model.Setting{{Name: counting.BegunAt, Value: fmt.Sprint(start.UnixNano())}}
	require.Equal(t, limits{start.UnixNano() - 1}, limitsOf([]*model.CheckpointRow{row}), "an idle partition takes all since the rebuild")
}

func FuzzOrigin(f *testing.F) {
	f.Add("orders/3/1207/-1")
	f.Add("orders/+3/1e3/")
	f.Fuzz(func(t *testing.T, text string) {
		if o, ok := parseOrigin(text); ok {
			require.Equal(t, text, o.String())
		}
		o := origin{topicPartition{"orders", 1}, place{int64(len(text)), wholeRecord}}
		parsed, ok := parseOrigin(o.String())
		require.True(t, ok)
		require.Equal(t, o, parsed)
	})
}

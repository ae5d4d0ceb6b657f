package ledger_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/health/ledger"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func total(b ledger.Book) (n int64) {
	for _, balance := range b.Balances() {
		n += balance.Count
	}
	return n
}

func TestPropertyABookEqualsTheSetOfUnsettledTickets(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		var book ledger.Book
		var tickets []ledger.Ticket
		open := map[ledger.Ticket]bool{}
		t.Repeat(map[string]func(*rapid.T){
			"reject": func(t *rapid.T) {
				event := &model.Series{First: int64(len(tickets)), Reason: model.Future, Day: rapid.Int64Range(0, 1).Draw(t, "day")}
				ticket := ledger.Last(book.Reject(event, "log"), 0)
				require.NotContains(t, tickets, ticket)
				tickets, open[ticket] = append(tickets, ticket), true
			},
			"settle": func(t *rapid.T) {
				if len(tickets) > 0 {
					ticket := rapid.SampledFrom(tickets).Draw(t, "ticket")
					book.Merge(new(ticket.Settlement(0)))
					delete(open, ticket)
				}
			},
			"merge a copy": func(*rapid.T) {
				for _, s := range book.Clone() {
					book.Merge(&s)
				}
			},
			"": func(t *rapid.T) { require.EqualValues(t, len(open), total(book)) },
		})
	})
}

func TestTooManySeriesKeepTheirBalance(t *testing.T) {
	testtier.Slow(t)
	var book ledger.Book
	for day := range int64(2000) {
		book.Reject(&model.Series{First: day, Reason: model.Reasons()[day%3], Day: day}, "log")
	}
	require.Len(t, book, 512)
	require.EqualValues(t, 2000, total(book))
}

func TestTooManySeriesKeepTheirDaysIfTheyCan(t *testing.T) {
	var book ledger.Book
	var want []model.Balance
	for day := range int64(5) {
		for partition := range int32(130) {
			book.Reject(&model.Series{First: day, Reason: model.Future, Day: day, Partition: partition}, fmt.Sprint(partition))
		}
		want = append(want, model.Balance{Reason: model.Future, Day: day, Count: 130})
	}
	require.Equal(t, want, book.Balances())
}

func TestAScatteredReplayIsBoundedAndACompleteOneSettlesAll(t *testing.T) {
	var book ledger.Book
	tickets := make([]ledger.Ticket, 100_000)
	for i := range tickets {
		tickets[i] = ledger.Last(book.Reject(&model.Series{Reason: model.Future}, "log"), 0)
	}
	for i := 0; i < len(tickets); i += 2 {
		book.Merge(new(tickets[i].Settlement(0)))
	}
	require.Less(t, len(stored.AppendCheckpointRow(nil, &model.CheckpointRow{Rejected: book})), 200_000)
	require.GreaterOrEqual(t, total(book), int64(50_000))
	for _, ticket := range tickets {
		book.Merge(new(ticket.Settlement(0)))
	}
	require.Zero(t, total(book))
}

func FuzzParseTicket(f *testing.F) {
	const documented = "source/3/invalid_time/20813/9f86d081884c7d65/41"
	ticket, ok := ledger.ParseTicket(documented)
	require.True(f, ok)
	require.Equal(f, ledger.Ticket{InSource: true, Partition: 3, Reason: model.InvalidTime, Day: 20813, Series: 0x9f86d081884c7d65, Number: 41}, ticket)
	for _, seed := range []string{documented, documented + "-41", documented + "-42", "", "input/0/late/1/1/-1", "input/0/late/1/1/99999999999999999999", "other/0/late/1/1/1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if ticket, ok := ledger.ParseTicket(text); ok {
			require.Equal(t, text, ticket.String())
			settled := ticket.Settlement(0).Settled[0]
			require.True(t, 0 <= settled.From && settled.From < settled.To)
		}
	})
}

// Any producer of the input can write a report.
func FuzzReport(f *testing.F) {
	f.Add(stored.AppendReport(nil, &model.Report{
		Activity: []model.Activity{{Source: "a", Start: 5, Events: 9, Zoneless: 9, Shift: model.Shift{Minutes: 60, Events: 9, Last: 1 << 30}, Rejected: []model.ReasonCount{{Reason: model.Future, Events: 4}}}},
		Series:   []model.Series{{ID: 1, Source: "a", Reason: model.Future, Count: 4, Settled: []model.Range{{From: 1, To: 2}}}},
	}))
	f.Fuzz(func(t *testing.T, b []byte) {
		report, err := stored.ReadReport(b)
		if err != nil {
			return
		}
		var book ledger.Book
		for i := range report.Series {
			book.Merge(&report.Series[i])
		}
		monitor, checkpointRow := ledger.NewMonitor(1, time.Hour), &model.CountsCheckpointRow{Partitions: []model.PartitionCounts{{Rejected: book.Balances()}}}
		monitor.Add(&model.Tally{Activity: report.Activity})
		monitor.Checkpoint(checkpointRow, time.Unix(1, 0))
		var counts model.Counts
		ledger.Summarize(checkpointRow, &counts)
		for _, r := range counts.Rejections {
			require.True(t, 0 <= r.Share && r.Share <= 1, r.Share)
		}
	})
}

func TestThePastsOfAllTopicsFitInOneRecord(t *testing.T) {
	testtier.Slow(t)
	const kafkaLimit, first, compared = 1_000_000, 499_000, 22 * 24 // bytes and hours
	for name, test := range map[string]struct {
		topics             int
		events, unreadable int64 // in an hour
		whole              bool
	}{
		"30 busy topics":         {topics: 30, events: 500_000, whole: true},
		"the most topics":        {topics: 65, events: 500_000},
		"all fields unreadable":  {topics: 30, events: 2_000_000, unreadable: 2_000_000},
		"reports that are false": {topics: 65, events: 1 << 45, unreadable: 1 << 62},
	} {
		tally := model.Tally{StreamTime: model.None} // or the input would be one more topic
		for topic := range test.topics {
			for h := int64(first); h < first+compared; h++ {
				a := model.Traffic{Events: test.events, Slots: 1<<12 - 1, Age: 60 * test.events, Last: h * time.Hour.Milliseconds(), Deliveries: test.events}
				for field := range a.Gained {
					a.Gained[field], a.Unreadable[field] = test.events, test.unreadable
				}
				tally.Activity = append(tally.Activity, model.Activity{Source: fmt.Sprintf("%0249d", topic), Start: h, Traffic: a})
			}
		}
		monitor := ledger.NewMonitor(1, 0)
		monitor.Add(&tally)

		row := monitor.AppendPasts(stored.AppendCounts(nil, nil))

		require.Less(t, len(row), kafkaLimit, name)
		pasts, err := stored.ReadPasts(row)
		require.NoError(t, err)
		require.Equal(t, test.topics, len(pasts), name) //nolint:testifylint // Len would print a megabyte
		for _, p := range pasts {
			require.EqualValues(t, first+compared-1, p.Feed.Past[len(p.Feed.Past)-1].Hour, "%s: the newest hours stay", name)
			require.Equal(t, test.whole, len(p.Feed.Past) == compared, name)
		}
	}
}

func TestOnlyTheDimensionsOfAllPartitionsAreCounted(t *testing.T) {
	for lists, want := range map[[3]string][]string{
		{"region,service", "region,service", "region,service"}:   {"region", "service"},
		{"region,service", "region,service", "service,store_id"}: {"service"},
		{"", "region", "region"}:                                 nil,
		{"region", "region", ""}:                                 nil,
	} {
		row, counts := model.CountsCheckpointRow{Partitions: make([]model.PartitionCounts, len(lists))}, model.Counts{}
		for i, list := range lists {
			row.Partitions[i].Settings.Dimensions = list
		}
		ledger.Summarize(&row, &counts)
		require.ElementsMatch(t, want, counts.Dimensions, lists)
	}
}

package backfill

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors"
	"deliverystat/processors/records"
)

var now = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

func apply(table *processors.Replay, s *counting.Settings, r *corrections.Record, timestamp int64) {
	record := &input.Record{Timestamp: timestamp}
	if r.AcceptLate {
		record.Headers = func() []input.Header {
			return []input.Header{{Key: records.HeaderAcceptLate, Value: []byte("true")}}
		}
	}
	r.Hash = s.Lifecycle.HashEvent(&r.Event)
	table.Apply(record, &input.Decoded{Event: r.Event}, false)
}

// importRows publishes at most limit records, and returns the report.
func importRows(table *processors.Replay, s *counting.Settings, rows []corrections.Row, acceptLate bool, limit int) *Report {
	p := newPlan(s, &corrections.File{Rows: slices.Clone(rows)})
	for id, row := range table.Rows() {
		p.visit(id, 0, row)
	}
	for _, row := range rows {
		p.visitEnding(row.ID(), 0, table.Ending(row.ID()))
	}
	p.decide(corrections.StreamTimes{table.StreamTime()}, func(string) int32 { return 0 }, acceptLate, now)
	for r := range p.records(&model.Correction{Kind: model.CorrectionImport}, true) {
		if limit--; limit < 0 {
			break
		}
		apply(table, s, r, now.UnixNano())
	}
	return &p.report
}

// The file has complete histories, of which the topic may have had any part, and then fell silent.
func TestAnImportRevivesNothingAndCanBeRepeated(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		s := counting.DefaultSettings()
		s.RememberEndings = time.Duration(rapid.IntRange(0, 400).Draw(t, "hours of endings")) * time.Hour
		var events []model.Event
		latest := map[string]model.Event{}
		for i := range rapid.IntRange(1, 6).Draw(t, "deliveries") {
			hours := rapid.SliceOfNDistinct(rapid.IntRange(0, 300), 1, 4, rapid.ID).Draw(t, "hours ago")
			slices.Sort(hours)
			ends := rapid.Bool().Draw(t, "ends")
			for n, ago := range slices.Backward(hours) {
				status, _ := s.Lifecycle.Parse([]string{"DELIVERING", "PICKED_UP", "ASSIGNED", "CREATED"}[n])
				if n == 0 && ends {
					status, _ = s.Lifecycle.Parse("DELIVERED")
				}
				e := model.Event{DeliveryID: fmt.Sprint("D-", i), Status: status, OccurredAt: now.Add(-time.Duration(ago)*time.Hour - time.Duration(i+1)*time.Second).UnixNano()}
				events, latest[e.DeliveryID] = append(events, e), e
			}
		}
		slices.SortFunc(events, func(a, b model.Event) int { return int(a.OccurredAt - b.OccurredAt) })
		from := rapid.IntRange(0, len(events)).Draw(t, "first event of the topic")
		table := processors.NewReplay(s)
		for _, e := range events[from:rapid.IntRange(from, len(events)).Draw(t, "end of the topic")] {
			apply(table, s, &corrections.Record{Event: e}, e.OccurredAt)
		}
		var rows []corrections.Row
		for _, e := range rapid.Permutation(append(events, events[0])).Draw(t, "lines") {
			rows = append(rows, corrections.NewRow(new(strings.Builder), &e, int64(len(rows)+1)))
		}
		acceptLate := rapid.Bool().Draw(t, "accept late")

		importRows(table, s, rows, acceptLate, rapid.IntRange(0, len(rows)).Draw(t, "records before the kill"))
		report := importRows(table, s, rows, acceptLate, len(rows))

		require.Equal(t, len(rows), report.Published+report.Redundant+report.BeyondReach+len(report.late))
		live := 0
		for id, e := range latest {
			row := table.Row(id)
			isLive := row != nil && !s.RowState(row, table.StreamTime()).Closed
			if slices.ContainsFunc(report.late, func(r corrections.Row) bool { return r.ID() == id && r.OccurredAt == e.OccurredAt }) {
				require.False(t, isLive, "%s is live without its latest event", id)
				continue
			}
			wantLive := !s.Lifecycle.Terminal(e.Status) && e.OccurredAt+int64(s.AbandonAfter) >= table.StreamTime().Time
			require.Equal(t, wantLive, isLive, id)
			if isLive {
				require.Equal(t, e.Status, row.Latest.Status, id)
				live++
			}
		}
		require.Equal(t, live, report.Live)
	})
}

func rowsOf(s *counting.Settings, lines ...string) (rows []corrections.Row) {
	for _, line := range lines {
		var e model.Event
		var status string
		var days int
		_, _ = fmt.Sscan(line, &e.DeliveryID, &status, &days)
		e.Status, _ = s.Lifecycle.Parse(status)
		e.OccurredAt = now.AddDate(0, 0, -days).UnixNano()
		rows = append(rows, corrections.NewRow(new(strings.Builder), &e, int64(len(rows)+1)))
	}
	return rows
}

// After a final status, the first event of a new delivery must arrive before its successors.
func TestAnImportCountsAReusedID(t *testing.T) {
	profile, err := input.ParseProfile([]byte("name: p\nfinal: [DELIVERED]"))
	require.NoError(t, err)
	s := counting.DefaultSettings()
	s.Lifecycle = profile.Lifecycle()
	table := processors.NewReplay(s)
	for _, row := range rowsOf(s, "a DELIVERED 20", "b CREATED 0") {
		apply(table, s, &corrections.Record{Event: row.Event()}, row.OccurredAt)
	}
	rows := rowsOf(s, "a PICKED_UP 2", "a DELIVERED 20", "a CREATED 9", "a CREATED 21")

	importRows(table, s, rows, false, 3)
	require.Equal(t, "CREATED", s.Lifecycle.Name(table.Row("a").Latest.Status), "the oldest rows are published first")
	require.Len(t, table.Row("a").Timeline, 1)
	report := importRows(table, s, rows, false, len(rows))

	require.Equal(t, [3]int{4, 1, 0}, [3]int{report.Published, report.Live, report.Closed})
	require.Equal(t, "PICKED_UP", s.Lifecycle.Name(table.Row("a").Latest.Status))
	require.Len(t, table.Row("a").Timeline, 2)
}

// Package healthtest derives the inputs of warnings from simulated records, with the code that the processors use. So
// a test states what the producers have sent, and sets no derived fact by hand.
package healthtest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/health/feed"
	"deliverystat/health/ledger"
	"deliverystat/model"
)

const (
	partitions = 2
	retention  = 8 * 24 * time.Hour // the default of --abandon-after plus that of --allowed-lateness
)

// Deployment accounts for records in two partitions, of which the first gets two thirds.
type Deployment struct {
	t        testing.TB
	sources  string
	records  int64
	meters   [partitions]ledger.Meter
	books    [partitions]ledger.Book
	live     [partitions][]int64 // the last event time of each live delivery
	monitor  *ledger.Monitor
	pastsRow []byte
}

// New returns a deployment with the default settings. Without sources, it reads the input, whose name is "".
func New(t testing.TB, sources ...string) *Deployment {
	monitor := ledger.NewMonitor(ledger.DefaultThreshold, retention)
	return &Deployment{t: t, sources: strings.Join(sources, ","), monitor: monitor}
}

func (d *Deployment) nextPartition() int32 {
	d.records++
	if d.records%3 == 0 {
		return 1
	}
	return 0
}

// Send adds n accepted events with a record timestamp and an age.
func (d *Deployment) Send(source string, at time.Time, age time.Duration, n int) {
	d.send(source, at, ledger.Event{Decoded: eventAt(at.Add(-age))}, n)
}

// SendZoneless is Send for events whose times have no zone of their own.
func (d *Deployment) SendZoneless(source string, at time.Time, age time.Duration, n int) {
	d.send(source, at, ledger.Event{Decoded: eventAt(at.Add(-age)), Zoneless: true}, n)
}

func (d *Deployment) send(source string, at time.Time, e ledger.Event, n int) {
	for range n {
		d.meters[d.nextPartition()].Event(source, at.UnixMilli(), e)
	}
}

func eventAt(at time.Time) *input.Decoded {
	return &input.Decoded{Outcome: input.IsEvent, Event: model.Event{OccurredAt: at.UnixNano()}}
}

// Steady adds three current events in each minute from one time to another, both included.
func (d *Deployment) Steady(source string, from, to time.Time) {
	for at := from; !at.After(to); at = at.Add(time.Minute) {
		d.Send(source, at, 0, 3)
	}
}

// Reject adds n rejected events, and returns the tickets of their dead letters.
func (d *Deployment) Reject(source string, at time.Time, reason model.Reason, n int) (tickets []string) {
	stamp := at.UnixMilli()
	for range n {
		p := d.nextPartition()
		d.meters[p].Event(source, stamp, ledger.Event{Decoded: &input.Decoded{}, Reason: reason})
		event := model.Series{
			Source: source, Reason: reason, Day: ledger.Day(stamp), Partition: p, First: d.records, At: stamp,
		}
		series := d.books[p].Reject(&event, source+strconv.Itoa(int(p)))
		tickets = append(tickets, ledger.Last(series, p).String())
	}
	return tickets
}

// Settle marks rejected events as counted, as a replay of their dead letters does.
func (d *Deployment) Settle(at time.Time, tickets []string) {
	d.t.Helper()
	for _, text := range tickets {
		ticket, valid := ledger.ParseTicket(text)
		require.True(d.t, valid, text)
		d.books[ticket.Partition].Merge(new(ticket.Settlement(at.UnixMilli())))
	}
}

// Ignore adds n records that the profile ignores.
func (d *Deployment) Ignore(source string, at time.Time, n int) {
	for range n {
		d.meters[d.nextPartition()].Ignored(source, at.UnixMilli())
	}
}

// AddLive adds n live deliveries to the table.
func (d *Deployment) AddLive(lastEvent time.Time, n int) {
	for range n {
		p := d.nextPartition()
		d.live[p] = append(d.live[p], lastEvent.UnixNano())
	}
}

// Commit processes all records so far, and returns what a reader of the counts then sees.
func (d *Deployment) Commit(now time.Time) *model.Counts {
	d.t.Helper()
	counts := &model.Counts{}
	ledger.Summarize(d.checkpoint(now), counts)
	return counts
}

// Restart commits, and continues with only what that commit has stored.
func (d *Deployment) Restart(now time.Time) {
	d.t.Helper()
	row := d.checkpoint(now)
	d.monitor = ledger.NewMonitor(ledger.DefaultThreshold, retention)
	d.monitor.Restore(row)
}

func (d *Deployment) checkpoint(now time.Time) *model.CountsCheckpointRow {
	d.t.Helper()
	row := &model.CountsCheckpointRow{}
	for p := range int32(partitions) {
		d.monitor.Add(&model.Tally{Activity: d.meters[p].Take(), Sources: d.sources, StreamTime: now.UnixNano()})
		row.Partitions = append(row.Partitions, model.PartitionCounts{
			Partition: p, Sources: d.sources, StreamTime: now.UnixNano(), Rejected: d.books[p].Balances(),
			LastEvents: feed.Sample(d.live[p], int64(len(d.live[p])), p, partitions),
		})
	}
	if d.monitor.PastsDue() {
		d.pastsRow = d.monitor.AppendPasts(stored.AppendCounts(nil, nil))
	}
	d.monitor.Checkpoint(row, now)
	if d.pastsRow != nil {
		pasts, err := stored.ReadPasts(d.pastsRow)
		require.NoError(d.t, err)
		feed.Attach(row, pasts)
	}
	return row
}

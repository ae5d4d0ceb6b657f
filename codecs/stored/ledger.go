package stored

import (
	"deliverystat/internal/wire"
	"deliverystat/model"
)

// The numbers below are those of deliverystat.proto.

func seriesFields(s *model.Series, c *wire.Coder) {
	c.Hash(1, &s.ID)
	c.Name(2, &s.Source)
	c.Name(3, (*string)(&s.Reason))
	c.Int(4, &s.Day)
	c.Bool(5, &s.InSource)
	c.Int32(6, &s.Partition)
	c.Int(7, &s.First)
	c.Int(8, &s.At)
	c.Int(9, &s.Count)
	wire.Repeated(c, 10, &s.Settled, model.Range{}, rangeFields)
	c.Int(11, &s.Carried)
	c.Int(12, &s.Last)
	c.Bool(13, &s.Rewound)
}

func rangeFields(r *model.Range, c *wire.Coder) {
	c.Int(1, &r.From)
	c.Int(2, &r.To)
}

func balanceFields(b *model.Balance, c *wire.Coder) {
	c.Name(1, &b.Source)
	c.Name(2, (*string)(&b.Reason))
	c.Int(3, &b.Day)
	c.Int(4, &b.Count)
}

func activityFields(a *model.Activity, c *wire.Coder) {
	c.Name(1, &a.Source)
	c.Int(2, &a.Start)
	c.Int(3, &a.Events)
	c.Int(4, &a.First)
	c.Int(5, &a.Last)
	wire.Repeated(c, 6, &a.Rejected, model.ReasonCount{}, reasonCountFields)
	c.Int(7, &a.LastRejected)
	c.Int(8, &a.Ignored)
	c.Int(9, &a.LastIgnored)
	c.Int(10, &a.Zoneless)
	wire.Optional(c, 11, &a.Shift, shiftFields)
	c.Int(12, &a.Replayed)
	c.Int(13, &a.Unshifted)
	wire.Optional(c, 14, &a.Traffic, trafficFields)
	wire.Repeated(c, 16, &a.Steps, model.Step{}, stepFields)
	wire.Repeated(c, 17, &a.Handovers, model.Handover{}, handoverFields)
}

func shiftFields(s *model.Shift, c *wire.Coder) {
	c.Int(1, &s.Minutes)
	c.Int(2, &s.Events)
	c.Int(3, &s.First)
	c.Int(4, &s.Last)
	c.Name(5, (*string)(&s.Cause))
	c.Bool(6, &s.Proved)
}

func windowFields(w *model.Window, c *wire.Coder) {
	activityFields(&w.Activity, c)
	wire.Optional(c, 15, &w.Alarm, alarmFields)
}

func alarmFields(a *model.Alarm, c *wire.Coder) {
	c.Int(1, &a.At)
	c.Int(2, &a.Rejected)
	c.Int(3, &a.Events)
	c.Int(4, &a.Seen)
}

func topicLedgerFields(t *model.TopicLedger, c *wire.Coder) {
	c.Name(1, &t.Source)
	wire.Repeated(c, 2, &t.Hours, model.Window{}, windowFields)
	wire.Repeated(c, 3, &t.Days, model.Window{}, windowFields)
	c.Int(4, &t.LastEvent)
	c.Int(5, &t.Ignored)
	c.Int(6, &t.LastIgnored)
	wire.Optional(c, 7, &t.Shift, shiftFields)
	c.Bool(8, &t.ShiftEnded)
	c.Int(9, &t.EventTime)
	wire.Repeated(c, 10, &t.Consumed, model.PartitionOffset{}, partitionOffsetFields)
	c.Text(11, &t.TopicID)
	c.Int(12, &t.Raised)
	// Each commit writes these, and differences are shorter.
	f := &t.Feed
	last, lag, behind := f.Last, f.Last-f.Newest, f.Last-f.Current
	c.Int(13, &last)
	c.Int(14, &lag)
	if c.Int(15, &behind); last != f.Last || last-lag != f.Newest || last-behind != f.Current { // one was read
		f.Last, f.Newest, f.Current = last, last-lag, last-behind
	}
	wire.Repeated(c, 16, &t.Feed.Recent, model.Traffic{}, trafficFields)
	wire.Repeated(c, 17, &t.Feed.Fields, model.Incident{}, incidentFields)
	c.Int(18, &t.Feed.Unproved)
	c.Int(19, &t.Feed.SilentAt)
	c.Ints(20, t.Feed.Steps[:])
	c.Ints(21, t.Feed.Leads[:])
	c.Int(22, &t.EventsRead)
}

// Field 2 is reserved: stored reports have estimates in it.
func reportFields(r *model.Report, c *wire.Coder) {
	c.Versioned()
	wire.Repeated(c, 3, &r.Activity, model.Activity{}, activityFields)
	wire.Repeated(c, 4, &r.Series, model.Series{}, seriesFields)
	c.Hash(5, &r.SourcesHash)
	wire.Repeated(c, 6, &r.Repairs, model.Repair{}, repairFields)
}

func repairFields(r *model.Repair, c *wire.Coder) {
	c.Name(1, (*string)(&r.Cause))
	c.Name(2, &r.Source)
	c.Int32(3, &r.Partition)
	c.Int(4, &r.From)
	c.Int(5, &r.To)
	c.Int(6, &r.Left)
	c.Int(7, &r.FirstLeft)
}

// AppendReport appends the bytes of r.
func AppendReport(b []byte, r *model.Report) []byte { return wire.Append(b, r, reportFields) }

// ReadReport reads what AppendReport wrote.
func ReadReport(b []byte) (*model.Report, error) {
	return wire.Read(b, "source report", model.Report{}, reportFields)
}

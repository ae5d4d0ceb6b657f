package stored

import (
	"deliverystat/internal/wire"
	"deliverystat/model"
)

// The numbers below are those of deliverystat.proto.

func tallyFields(t *model.Tally, c *wire.Coder) {
	c.Versioned()
	c.Int32(2, &t.Partition)
	c.Text(3, &t.TopicID)
	c.Bool(4, &t.Full)
	c.Int32(5, &t.Part)
	c.Int32(6, &t.Parts)
	c.Int(7, &t.Position)
	c.Time(8, &t.StreamTime)
	c.Time(9, &t.Watermark)
	c.Hash(10, &t.SettingsHash)
	wire.Repeated(c, 11, &t.Scopes, model.ScopeCounts{}, scopeCountsFields)
	c.Bool(12, &t.Check)
	c.Time(13, &t.Audited)
	wire.Repeated(c, 14, &t.Drift, model.StatusCount{}, statusCountFields)
	wire.Repeated(c, 16, &t.Incidents, model.Incident{}, incidentFields)
	c.Text(17, &t.Sources)
	c.Hash(18, &t.SourcesHash)
	c.Hash(19, &t.OtherHash)
	wire.Repeated(c, 20, &t.Rejected, model.Balance{}, balanceFields)
	wire.Repeated(c, 21, &t.Consumed, model.SourceOffsets{}, sourceOffsetsFields)
	wire.Repeated(c, 22, &t.Activity, model.Activity{}, activityFields)
	wire.Optional(c, 23, &t.Settings, partitionSettingsFields)
	wire.Repeated(c, 24, &t.Unknown, model.UnknownStatus{}, unknownStatusFields)
	lastEventsFields(c, 25, &t.LastEvents)
	c.Int(28, &t.Excess)
	c.Int(30, &t.Forwarded)
	c.Bool(31, &t.WrappedKeys)
	wire.Optional(c, 32, &t.KeyForms, keyFormsFields)
	wire.Repeated(c, 34, &t.RejectedStatuses, model.RejectedStatus{}, rejectedStatusFields)
	wire.Repeated(c, 35, &t.Overruled, model.OverruledStatus{}, overruledStatusFields)
}

func scopeCountsFields(s *model.ScopeCounts, c *wire.Coder) {
	c.Text(1, &s.Scope)
	wire.Repeated(c, 2, &s.Counts, model.StatusCount{}, statusCountFields)
}

func statusCountFields(s *model.StatusCount, c *wire.Coder) {
	c.Name(1, &s.Status)
	c.Int(2, &s.Live)
	c.Int(3, &s.Closed)
}

// AppendTally appends the bytes of t.
func AppendTally(b []byte, t *model.Tally) []byte { return wire.Append(b, t, tallyFields) }

// ReadTally reads the bytes of a tally.
func ReadTally(b []byte) (*model.Tally, error) {
	return wire.Read(b, "tally", model.Tally{StreamTime: model.None, Watermark: model.None, Audited: model.None}, tallyFields)
}

// AppendCounts appends the bytes of a contribution or total row: the counts of one scope.
func AppendCounts(b []byte, counts []model.StatusCount) []byte {
	return wire.AppendFields(b, wire.List(&counts, model.StatusCount{}, statusCountFields))
}

// ReadCounts reads the bytes of a contribution or total row.
func ReadCounts(b []byte) ([]model.StatusCount, error) {
	return wire.ReadList(b, "counts row", model.StatusCount{}, statusCountFields)
}

func recentFields(r *model.Recent, c *wire.Coder) {
	c.Text(1, &r.Source)
	c.Int32(2, &r.Partition)
	c.Int(3, &r.Period)
	c.Int(4, &r.Events)
	wire.Repeated(c, 5, &r.Rejected, model.ReasonCount{}, reasonCountFields)
	c.Int(6, &r.Ignored)
	c.Int(7, &r.Seen)
}

func reasonCountFields(r *model.ReasonCount, c *wire.Coder) {
	c.Name(1, (*string)(&r.Reason))
	c.Int(2, &r.Events)
}

func rejectedStatusFields(r *model.RejectedStatus, c *wire.Coder) {
	c.Hash(1, &r.Delivery)
	c.Name(2, &r.Status)
	c.Int(3, &r.At)
}

func incidentFields(i *model.Incident, c *wire.Coder) {
	c.Name(1, (*string)(&i.Cause))
	c.Text(2, &i.Source)
	c.Int32(3, &i.Partition)
	c.Int(4, &i.From)
	c.Int(5, &i.To)
	c.Int(6, &i.Count)
	c.Int(7, &i.At)
	c.Text(8, &i.Delivery)
	c.Bool(9, &i.Rewound)
	c.Int(10, &i.StreamTime)
	c.Name(11, &i.Field)
	c.Text(12, &i.Problem)
}

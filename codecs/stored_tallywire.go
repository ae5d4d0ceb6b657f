package codecs

import "deliverystat/internal/wire"

// The numbers below are those of deliverystat.proto.

func (t *Tally) fields(c *wire.Coder) {
	c.Versioned()
	c.Int32(2, &t.Partition)
	c.Text(3, &t.TopicID)
	c.Bool(4, &t.Full)
	c.Int32(5, &t.Part)
	c.Int32(6, &t.Parts)
	c.Int(7, &t.Position)
	c.Time(8, &t.Clock)
	c.Time(9, &t.Horizon)
	c.Hash(10, &t.SettingsHash)
	wire.Repeated(c, 11, &t.Scopes, ScopeCounts{}, (*ScopeCounts).fields)
	c.Bool(12, &t.Check)
	c.Time(13, &t.Audited)
	wire.Repeated(c, 14, &t.Drift, StatusCount{}, (*StatusCount).fields)
	wire.Repeated(c, 16, &t.Incidents, Incident{}, (*Incident).fields)
	c.Text(17, &t.Sources)
	c.Hash(18, &t.SourcesHash)
	c.Hash(19, &t.OtherHash)
	wire.Repeated(c, 20, &t.Rejected, Balance{}, (*Balance).fields)
	wire.Repeated(c, 21, &t.Consumed, SourceOffsets{}, (*SourceOffsets).fields)
	wire.Repeated(c, 22, &t.Activity, Activity{}, (*Activity).fields)
	wire.Optional(c, 23, &t.Settings, (*PartitionSettings).fields)
	wire.Repeated(c, 24, &t.Unknown, UnknownStatus{}, (*UnknownStatus).fields)
	lastEventsFields(c, 25, &t.LastEvents)
	c.Int(28, &t.Excess)
	c.Int(30, &t.Forwarded)
	c.Bool(31, &t.WrappedKeys)
}

func (s *ScopeCounts) fields(c *wire.Coder) {
	c.Text(1, &s.Scope)
	wire.Repeated(c, 2, &s.Counts, StatusCount{}, (*StatusCount).fields)
}

func (s *StatusCount) fields(c *wire.Coder) {
	c.Name(1, &s.Status)
	c.Int(2, &s.Live)
	c.Int(3, &s.Closed)
}

// AppendTally appends the bytes of t.
func AppendTally(b []byte, t *Tally) []byte { return wire.AppendFields(b, t.fields) }

// ReadTally reads the bytes of a tally.
func ReadTally(b []byte) (*Tally, error) {
	return wire.Read(b, "tally", Tally{Clock: None, Horizon: None, Audited: None}, (*Tally).fields)
}

// AppendCounts appends the bytes of a contribution or total row: the counts of one scope.
func AppendCounts(b []byte, counts []StatusCount) []byte {
	return wire.AppendFields(b, wire.List(&counts, StatusCount{}, (*StatusCount).fields))
}

// ReadCounts reads the bytes of a contribution or total row.
func ReadCounts(b []byte) ([]StatusCount, error) {
	return wire.ReadList(b, "counts row", StatusCount{}, (*StatusCount).fields)
}

func (r *Recent) fields(c *wire.Coder) {
	c.Text(1, &r.Source)
	c.Int32(2, &r.Partition)
	c.Int(3, &r.Period)
	c.Int(4, &r.Events)
	wire.Repeated(c, 5, &r.Refused, ReasonCount{}, (*ReasonCount).fields)
	c.Int(6, &r.Ignored)
	c.Int(7, &r.Seen)
}

func (r *ReasonCount) fields(c *wire.Coder) {
	c.Name(1, (*string)(&r.Reason))
	c.Int(2, &r.Events)
}

package codecs

// The numbers below are those of deliverystat.proto.

func (t *Tally) fields(c *fieldCoder) {
	c.versioned()
	c.int32(2, &t.Partition)
	c.text(3, &t.TopicID)
	c.bool(4, &t.Full)
	c.int32(5, &t.Part)
	c.int32(6, &t.Parts)
	c.int(7, &t.Position)
	c.time(8, &t.Clock)
	c.time(9, &t.Horizon)
	c.hash(10, &t.SettingsHash)
	repeated(c, 11, &t.Scopes, ScopeCounts{}, (*ScopeCounts).fields)
	c.bool(12, &t.Check)
	c.time(13, &t.Audited)
	repeated(c, 14, &t.Drift, StatusCount{}, (*StatusCount).fields)
	repeated(c, 15, &t.Recent, Recent{}, (*Recent).fields)
	repeated(c, 16, &t.Incidents, Incident{}, (*Incident).fields)
	c.text(17, &t.Sources)
}

func (s *ScopeCounts) fields(c *fieldCoder) {
	c.text(1, &s.Scope)
	repeated(c, 2, &s.Counts, StatusCount{}, (*StatusCount).fields)
}

func (s *StatusCount) fields(c *fieldCoder) {
	c.name(1, &s.Status)
	c.int(2, &s.Live)
	c.int(3, &s.Closed)
}

// AppendTally appends the bytes of t.
func AppendTally(b []byte, t *Tally) []byte { return appendFields(b, t.fields) }

// ReadTally reads the bytes of a tally.
func ReadTally(b []byte) (*Tally, error) {
	t := &Tally{Clock: None, Horizon: None, Audited: None}
	if err := readFields(b, "tally", t.fields); err != nil {
		return nil, err
	}
	return t, nil
}

// statusCounts is the value of a contribution or total row: the counts of one
// scope.
type statusCounts []StatusCount

func (s *statusCounts) fields(c *fieldCoder) {
	c.versioned()
	repeated(c, 2, (*[]StatusCount)(s), StatusCount{}, (*StatusCount).fields)
}

// AppendCounts appends the bytes of a contribution or total row.
func AppendCounts(b []byte, counts []StatusCount) []byte {
	return appendFields(b, (*statusCounts)(&counts).fields)
}

// ReadCounts reads the bytes of a contribution or total row.
func ReadCounts(b []byte) ([]StatusCount, error) {
	var counts statusCounts
	if err := readFields(b, "counts row", counts.fields); err != nil {
		return nil, err
	}
	return counts, nil
}

func (r *Recent) fields(c *fieldCoder) {
	c.text(1, &r.Source)
	c.int32(2, &r.Partition)
	c.int(3, &r.Period)
	c.int(4, &r.Events)
	repeated(c, 5, &r.Refused, ReasonCount{}, (*ReasonCount).fields)
}

func (r *ReasonCount) fields(c *fieldCoder) {
	c.name(1, (*string)(&r.Reason))
	c.int(2, &r.Events)
}

// sourceReport is the value of a header that tells of the events of a source.
type sourceReport []Recent

func (s *sourceReport) fields(c *fieldCoder) {
	c.versioned()
	repeated(c, 2, (*[]Recent)(s), Recent{}, (*Recent).fields)
}

// AppendRecent appends the bytes of what is told of the events of sources.
func AppendRecent(b []byte, recent []Recent) []byte {
	return appendFields(b, (*sourceReport)(&recent).fields)
}

// ReadRecent reads what AppendRecent wrote.
func ReadRecent(b []byte) ([]Recent, error) {
	var s sourceReport
	if err := readFields(b, "report of a source", s.fields); err != nil {
		return nil, err
	}
	return s, nil
}

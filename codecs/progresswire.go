package codecs

// The numbers below are those of deliverystat.proto.

func (p *Progress) fields(c *fieldCoder) {
	c.versioned()
	c.text(2, &p.TopicID)
	c.int(3, &p.Next)
	c.int(4, &p.Position)
	c.time(5, &p.Clock)
	c.time(6, &p.Horizon)
	c.time(7, &p.FirstRecord)
	c.time(8, &p.LastRecord)
	repeated(c, 9, &p.Settings, Setting{}, (*Setting).fields)
	repeated(c, 10, &p.Recent, Recent{}, (*Recent).fields)
	repeated(c, 11, &p.Incidents, Incident{}, (*Incident).fields)
	repeated(c, 12, &p.Sources, SourceOffsets{}, (*SourceOffsets).fields)
	c.int32(13, &p.Partitions)
	repeated(c, 14, &p.Described, Setting{}, (*Setting).fields)
}

func (s *Setting) fields(c *fieldCoder) {
	c.text(1, &s.Name)
	c.text(2, &s.Value)
}

func (p *CountsProgress) fields(c *fieldCoder) {
	c.versioned()
	c.text(2, &p.TopicID)
	c.int(3, &p.Next)
	repeated(c, 4, &p.Partitions, PartitionCounts{Clock: None, Horizon: None, Audit: Audit{At: None}}, (*PartitionCounts).fields)
}

func (p *PartitionCounts) fields(c *fieldCoder) {
	c.int32(1, &p.Partition)
	c.text(2, &p.TopicID)
	c.int(3, &p.Position)
	c.time(4, &p.Clock)
	c.time(5, &p.Horizon)
	c.hash(6, &p.SettingsHash)
	c.bool(7, &p.Full)
	c.time(8, &p.Audit.At)
	repeated(c, 9, &p.Audit.Rows, StatusCount{}, (*StatusCount).fields)
	repeated(c, 10, &p.Audit.Table, StatusCount{}, (*StatusCount).fields)
	repeated(c, 11, &p.Recent, Recent{}, (*Recent).fields)
	repeated(c, 12, &p.Incidents, Incident{}, (*Incident).fields)
	c.text(13, &p.Sources)
}

// AppendProgress appends the bytes of p.
func AppendProgress(b []byte, p *Progress) []byte { return appendFields(b, p.fields) }

// ReadProgress reads the bytes of a progress row of latest-delivery.
func ReadProgress(b []byte) (*Progress, error) {
	p := &Progress{Clock: None, Horizon: None, FirstRecord: None, LastRecord: None}
	if err := readFields(b, "progress row", p.fields); err != nil {
		return nil, err
	}
	return p, nil
}

// AppendCountsProgress appends the bytes of p.
func AppendCountsProgress(b []byte, p *CountsProgress) []byte { return appendFields(b, p.fields) }

// ReadCountsProgress reads the bytes of the progress row of count-per-status.
func ReadCountsProgress(b []byte) (*CountsProgress, error) {
	p := &CountsProgress{}
	if err := readFields(b, "counts progress row", p.fields); err != nil {
		return nil, err
	}
	return p, nil
}

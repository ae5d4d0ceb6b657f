package codecs

// Checkpoint says how far one partition of a source has been republished. It is sent through the
// input, so that it outlives a reset or the expiry of the consumer group's offsets.
type Checkpoint struct {
	Source         string
	TopicID        string
	Partition      int32
	Next           int64 // next offset to consume
	PartitionCount int32 // of the source
	// Resumed is true if consumption has just begun at Next, and not where it had stopped.
	// Incidents are what was missed by that.
	Resumed   bool
	Incidents []Incident
}

// SourceOffsets holds the greatest checkpoints of one source that a partition of the input has seen.
type SourceOffsets struct {
	Source         string
	TopicID        string
	Partitions     []PartitionOffset // ordered by partition
	PartitionCount int32             // of the source at the first checkpoint; further partitions were added since
}

// PartitionOffset is the next offset to consume in a partition.
type PartitionOffset struct {
	Partition int32
	Next      int64
}

// The numbers below are those of deliverystat.proto.

func (p *Checkpoint) fields(c *fieldCoder) {
	c.versioned()
	c.text(2, &p.Source)
	c.text(3, &p.TopicID)
	c.int32(4, &p.Partition)
	c.int(5, &p.Next)
	c.bool(6, &p.Resumed)
	repeated(c, 7, &p.Incidents, Incident{}, (*Incident).fields)
	c.int32(8, &p.PartitionCount)
}

func (s *SourceOffsets) fields(c *fieldCoder) {
	c.text(1, &s.Source)
	c.text(2, &s.TopicID)
	repeated(c, 3, &s.Partitions, PartitionOffset{}, (*PartitionOffset).fields)
	c.int32(4, &s.PartitionCount)
}

func (p *PartitionOffset) fields(c *fieldCoder) {
	c.int32(1, &p.Partition)
	c.int(2, &p.Next)
}

// AppendCheckpoint appends the bytes of p.
func AppendCheckpoint(b []byte, p *Checkpoint) []byte { return appendFields(b, p.fields) }

// ReadCheckpoint reads what AppendCheckpoint wrote.
func ReadCheckpoint(b []byte) (*Checkpoint, error) {
	p := &Checkpoint{}
	if err := readFields(b, "source checkpoint", p.fields); err != nil {
		return nil, err
	}
	return p, nil
}

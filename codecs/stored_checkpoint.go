package codecs

import "deliverystat/codecs/internal/wire"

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

func (p *Checkpoint) fields(c *wire.Coder) {
	c.Versioned()
	c.Text(2, &p.Source)
	c.Text(3, &p.TopicID)
	c.Int32(4, &p.Partition)
	c.Int(5, &p.Next)
	c.Bool(6, &p.Resumed)
	wire.Repeated(c, 7, &p.Incidents, Incident{}, (*Incident).fields)
	c.Int32(8, &p.PartitionCount)
}

func (s *SourceOffsets) fields(c *wire.Coder) {
	c.Text(1, &s.Source)
	c.Text(2, &s.TopicID)
	wire.Repeated(c, 3, &s.Partitions, PartitionOffset{}, (*PartitionOffset).fields)
	c.Int32(4, &s.PartitionCount)
}

func (p *PartitionOffset) fields(c *wire.Coder) {
	c.Int32(1, &p.Partition)
	c.Int(2, &p.Next)
}

// AppendCheckpoint appends the bytes of p.
func AppendCheckpoint(b []byte, p *Checkpoint) []byte { return wire.AppendFields(b, p.fields) }

// ReadCheckpoint reads what AppendCheckpoint wrote.
func ReadCheckpoint(b []byte) (*Checkpoint, error) {
	p := &Checkpoint{}
	if err := wire.ReadFields(b, "source checkpoint", p.fields); err != nil {
		return nil, err
	}
	return p, nil
}

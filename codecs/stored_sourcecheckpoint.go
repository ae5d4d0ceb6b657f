package codecs

import "deliverystat/internal/wire"

// Checkpoint is a source checkpoint (not the checkpoint row, [Progress]): how far one partition of
// a source has been republished. It is stored in the table, so it survives a reset or the expiry of
// the group's offsets. It travels in an event header, because existing ACLs would not cover a new
// topic, and a record per epoch would double a quiet input.
type Checkpoint struct {
	Source         string
	TopicID        string
	Partition      int32
	Next           int64 // next offset to consume
	PartitionCount int32 // of the source
	// Resumed is true if consumption has just started at Next instead of where it had stopped.
	// Incidents describe the records that were missed as a result.
	Resumed   bool
	Incidents []Incident
	// Previous is 1 + the offset of the last event that earlier transactions republished to this
	// partition of the input; 0 if unknown. If no checkpoint has reached it, a transaction is missing.
	Previous  int64
	EventTime int64 // the newest of the epoch, Unix nanoseconds; 0 if it has no event
}

// SourceOffsets holds the greatest checkpoints of one source that a partition of the input has seen.
type SourceOffsets struct {
	Source         string
	TopicID        string
	Partitions     []PartitionOffset // ordered by partition
	PartitionCount int32             // of the source at the first checkpoint; further partitions were added since
	EventTime      int64             // the newest, Unix nanoseconds; 0 if unknown
}

// PartitionOffset is the next offset to consume in a partition.
type PartitionOffset struct {
	Partition int32
	Next      int64
}

func (p *Checkpoint) fields(c *wire.Coder) {
	c.Versioned()
	c.Text(2, &p.Source)
	c.Text(3, &p.TopicID)
	c.Int32(4, &p.Partition)
	c.Int(5, &p.Next)
	c.Bool(6, &p.Resumed)
	wire.Repeated(c, 7, &p.Incidents, Incident{}, (*Incident).fields)
	c.Int32(8, &p.PartitionCount)
	c.Int(9, &p.Previous)
	c.Int(10, &p.EventTime)
}

func (s *SourceOffsets) fields(c *wire.Coder) {
	c.Text(1, &s.Source)
	c.Text(2, &s.TopicID)
	wire.Repeated(c, 3, &s.Partitions, PartitionOffset{}, (*PartitionOffset).fields)
	c.Int32(4, &s.PartitionCount)
	c.Int(5, &s.EventTime)
}

func (p *PartitionOffset) fields(c *wire.Coder) {
	c.Int32(1, &p.Partition)
	c.Int(2, &p.Next)
}

// AppendCheckpoint appends the bytes of p.
func AppendCheckpoint(b []byte, p *Checkpoint) []byte { return wire.AppendFields(b, p.fields) }

// ReadCheckpoint reads what AppendCheckpoint wrote.
func ReadCheckpoint(b []byte) (*Checkpoint, error) {
	return wire.Read(b, "source checkpoint", Checkpoint{}, (*Checkpoint).fields)
}

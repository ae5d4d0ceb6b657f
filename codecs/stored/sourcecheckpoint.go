package stored

import (
	"deliverystat/internal/wire"
	"deliverystat/model"
)

func sourceCheckpointFields(p *model.SourceCheckpoint, c *wire.Coder) {
	c.Versioned()
	c.Text(2, &p.Source)
	c.Text(3, &p.TopicID)
	c.Int32(4, &p.Partition)
	c.Int(5, &p.Next)
	c.Bool(6, &p.Resumed)
	wire.Repeated(c, 7, &p.Incidents, model.Incident{}, incidentFields)
	c.Int32(8, &p.PartitionCount)
	c.Int(9, &p.Previous)
	c.Int(10, &p.EventTime)
}

func sourceOffsetsFields(s *model.SourceOffsets, c *wire.Coder) {
	c.Text(1, &s.Source)
	c.Text(2, &s.TopicID)
	wire.Repeated(c, 3, &s.Partitions, model.PartitionOffset{}, partitionOffsetFields)
	c.Int32(4, &s.PartitionCount)
	c.Int(5, &s.EventTime)
}

func partitionOffsetFields(p *model.PartitionOffset, c *wire.Coder) {
	c.Int32(1, &p.Partition)
	c.Int(2, &p.Next)
}

// AppendSourceCheckpoint appends the bytes of p.
func AppendSourceCheckpoint(b []byte, p *model.SourceCheckpoint) []byte {
	return wire.Append(b, p, sourceCheckpointFields)
}

// ReadSourceCheckpoint reads what AppendSourceCheckpoint wrote.
func ReadSourceCheckpoint(b []byte) (*model.SourceCheckpoint, error) {
	return wire.Read(b, "source checkpoint", model.SourceCheckpoint{}, sourceCheckpointFields)
}

package model

// SourceCheckpoint records how far one partition of a source has been republished.
// It is stored in the table, so it survives a reset or the expiry of
// the group's offsets. It travels in an event header, because existing ACLs would not cover a new
// topic, and a record per epoch would double a quiet input.
type SourceCheckpoint struct {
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

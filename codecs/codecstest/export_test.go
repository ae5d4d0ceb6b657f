package codecstest

// KeyPartition is the partition, out of Partitions, that Kafka's default partitioner chose for a
// key.
type KeyPartition struct {
	Key        []byte `json:"key_b64"`
	Partitions int32  `json:"partitions"`
	Partition  int32  `json:"partition"`
}

// KeyPartitions returns all captured keys, including those of topics without a fixture.
func KeyPartitions() []KeyPartition {
	return readLines[KeyPartition](keyPartitions)
}

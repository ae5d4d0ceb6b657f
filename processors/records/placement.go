package records

import (
	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka"
)

// Misplaced reports whether a record of the input has an event that belongs to another of its partitions. d is the record
// as the table with the settings s decodes it. The processors and every replay must agree on the result.
func Misplaced(s *counting.Settings, r *kafka.Record, d *input.Decoded, partitions int32) bool {
	if d.Outcome != input.IsEvent {
		return false
	}
	hasher, id := kafka.Hasher(s.KeyPartitioner), d.Event.DeliveryID
	if string(r.Key) != id {
		// A partition that has yet to get plain keys accepts the copies of one that has them.
		if (s.PlainKeys || IsForwarded(r)) && !hasher.Misplaced([]byte(id), r.Partition, partitions) {
			return false
		}
		if PlacedByID(s, d) {
			return true
		}
	}
	return hasher.Misplaced(r.Key, r.Partition, partitions)
}

// PlacedByID reports whether the partition of an event follows from its delivery ID, whatever its key is. Otherwise the
// partition follows from the key, which is the ID in some form.
func PlacedByID(s *counting.Settings, d *input.Decoded) bool { return s.PlainKeys || d.ForeignKey }

package processors

import (
	"slices"

	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
)

// placement decides whether a checkpoint row gets the entry [counting.PlacedByID]. The zero value never adds it.
type placement struct {
	hasher                kafka.Hasher
	partition, partitions int32
	// byID is true while all rows so far hash to the partition. Only a recovery sets it again.
	byID bool
	key  []byte // reused
}

func newPlacement(s *counting.Settings, partition, partitions int32) placement {
	hasher := kafka.Hasher(s.KeyPartitioner)
	return placement{hasher: hasher, partition: partition, partitions: partitions, byID: partitions > 0}
}

// add must be called for each row that is restored or inserted.
func (p *placement) add(id string) {
	if p.byID {
		p.key = append(p.key[:0], id...)
		p.byID = p.hasher.Partition(p.key, p.partitions) == p.partition
	}
}

// describe returns the entries of a checkpoint row, given the other ones.
func (p *placement) describe(others []model.Setting) []model.Setting {
	if !p.byID {
		return others
	}
	return append(slices.Clip(others), model.Setting{Name: counting.PlacedByID, Value: "true"})
}

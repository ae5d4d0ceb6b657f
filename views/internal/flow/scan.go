// Package flow holds the stays that one scan of the rows has found, and adds them up for any filter and grouping.
// So one scan serves all requests for its period.
package flow

import (
	"encoding/binary"
	"strings"

	"deliverystat/model"
)

// Scan is the stays of all partitions. After the last [Partition.Add], it is safe for concurrent use.
type Scan struct {
	partitions []Partition
	statuses   int
	period     model.Period
}

// Partition is the part of a [Scan] that one goroutine fills.
type Partition struct {
	numbers      map[string]uint32 // indices of combinations, by their encoded values
	combinations []combination
	stays        []stay
	key          []byte // buffer
}

// combination is the deliveries that have the same value in each dimension.
type combination struct {
	values  [model.NumDimensions]string // without the order ID
	partial int32
}

type stay struct {
	model.FlowStay

	combination uint32
}

// NewScan returns an empty scan for a lifecycle with this number of statuses. period ends with the newest event at the latest.
func NewScan(partitions, statuses int, period model.Period) *Scan {
	return &Scan{partitions: make([]Partition, partitions), statuses: statuses, period: period}
}

// Partition returns the part of a partition.
func (s *Scan) Partition(i int) *Partition { return &s.partitions[i] }

// Add adds the stays of a delivery. It keeps no reference to its arguments.
func (p *Partition) Add(row *model.Row, stays []model.FlowStay, partial bool) {
	number := p.combinationOf(row)
	if partial {
		p.combinations[number].partial++
	}
	for _, s := range stays {
		p.stays = append(p.stays, stay{s, number})
	}
}

func (p *Partition) combinationOf(row *model.Row) uint32 {
	p.key = p.key[:0]
	for a := model.OrderID + 1; a < model.NumDimensions; a++ {
		value := row.Dimensions[a].Value
		p.key = append(binary.AppendUvarint(p.key, uint64(len(value))), value...)
	}
	if number, known := p.numbers[string(p.key)]; known {
		return number
	}
	var added combination
	for a := model.OrderID + 1; a < model.NumDimensions; a++ {
		added.values[a] = strings.Clone(row.Dimensions[a].Value)
	}
	if p.numbers == nil {
		p.numbers = map[string]uint32{}
	}
	number := uint32(len(p.combinations))
	p.numbers[string(p.key)], p.combinations = number, append(p.combinations, added)
	return number
}

package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// maxPartitions limits what ParsePosition allocates if the number of partitions is unknown.
const maxPartitions = 100_000

// Position is the prefix of the input that a response reflects: the greatest next offset per
// partition. Next[p] < 0 means that partition p is unknown.
type Position struct {
	TopicID string
	Next    []int64
	// Excess is nil unless a partition has lost counted records. Next keeps its value then, and new records get lower
	// offsets. Excess[p] is how far Next[p] is beyond the records that are counted in the shorter log.
	Excess []int64
	// Forwarded is nil unless a partition has forwarded a record. The copies of the records below Forwarded[p] are later
	// in the input, so the position may not reflect them yet.
	Forwarded []int64
}

// SetForwarded sets [CheckpointRow.Forwarded] of a partition. Next must have its final length.
func (p *Position) SetForwarded(partition int, forwarded int64) {
	if p.Forwarded == nil && forwarded != 0 {
		p.Forwarded = make([]int64, len(p.Next))
	}
	if p.Forwarded != nil {
		p.Forwarded[partition] = forwarded
	}
}

// SetExcess sets the excess of a partition. Next must have its final length.
func (p *Position) SetExcess(partition int, excess int64) {
	if p.Excess == nil && excess != 0 {
		p.Excess = make([]int64, len(p.Next))
	}
	if p.Excess != nil {
		p.Excess[partition] = excess
	}
}

// Counted returns p without its excess, to compare it with offsets of the present log. Unlike p, the result can decrease.
func (p Position) Counted() Position {
	if p.Excess == nil {
		return p
	}
	counted := Position{TopicID: p.TopicID, Next: slices.Clone(p.Next), Forwarded: p.Forwarded}
	for partition, excess := range p.Excess {
		counted.Next[partition] -= excess
	}
	return counted
}

// Reflected is the position and stream time that a read of rows reflects.
type Reflected struct {
	Position
	// EventTime is the newest time of an accepted event in that prefix, or None.
	EventTime int64
}

// String writes p as "0:1042,1:998", known partitions only.
func (p Position) String() string {
	b := make([]byte, 0, 12*len(p.Next))
	for partition, next := range p.Next {
		if next < 0 {
			continue
		}
		if len(b) > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendInt(b, int64(partition), 10)
		b = append(b, ':')
		b = strconv.AppendInt(b, next, 10)
	}
	return string(b)
}

// ParsePosition reads "3:17,4:2" for an input of n partitions (n = 0: any). A
// partition not named is -1. Empty texts, partitions that do not exist or are
// named twice, and anything but decimal digits are errors.
func ParsePosition(s string, n int) (Position, error) {
	if s == "" {
		return Position{}, errors.New("position is empty")
	}
	p := Position{Next: unknownOffsets(nil, n)}
	for part := range strings.SplitSeq(s, ",") {
		left, right, _ := strings.Cut(part, ":")
		partition, err := parseDigits(left, 31)
		if err != nil {
			return Position{}, fmt.Errorf("reading partition of %q: %w", part, err)
		}
		next, err := parseDigits(right, 63)
		if err != nil {
			return Position{}, fmt.Errorf("reading offset of %q: %w", part, err)
		}
		if partition >= int64(cmp.Or(n, maxPartitions)) {
			return Position{}, fmt.Errorf("partition %d does not exist", partition)
		}
		p.Next = unknownOffsets(p.Next, int(partition)+1)
		if p.Next[partition] >= 0 {
			return Position{}, fmt.Errorf("partition %d is listed twice", partition)
		}
		p.Next[partition] = next
	}
	return p, nil
}

// unknownOffsets extends next to n partitions.
func unknownOffsets(next []int64, n int) []int64 {
	for len(next) < n {
		next = append(next, -1)
	}
	return next
}

// parseDigits parses a number of at most bits bits. Unlike strconv.ParseInt, it rejects a sign.
func parseDigits(s string, bits int) (int64, error) {
	v, err := strconv.ParseUint(s, 10, bits)
	if err != nil {
		return 0, errors.Unwrap(err) // the cause alone, because callers quote the text
	}
	return int64(v), nil
}

// Reaches reports whether p reflects at least q in every partition that q
// names. Positions in topics with different IDs do not reach each other; a
// position without an ID is compared by its offsets alone.
func (p Position) Reaches(q Position) bool {
	if p.TopicID != "" && q.TopicID != "" && p.TopicID != q.TopicID {
		return false
	}
	for partition, next := range q.Next {
		if next >= 0 && (partition >= len(p.Next) || p.Next[partition] < next) {
			return false
		}
	}
	return true
}

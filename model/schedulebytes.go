package model

import (
	"encoding/binary"
	"errors"
)

// The flags that begin each entry of an encoded schedule. deliverystat.proto describes the format.
const (
	scheduledPromise = 1 << iota
	scheduledStart
	scheduledSequence
	scheduledFlags = 1<<iota - 1
)

var errSchedule = errors.New("the schedule is truncated, or has an unknown format")

// AppendSchedule appends s with its times as differences from base, or from those of the entry before,
// which they usually repeat. Without a lifecycle, statuses are stored by rank, as in a [stored.PackedRow].
func AppendSchedule(b []byte, s Schedule, base int64, l *Lifecycle) []byte {
	promise, start := base, base
	for i := range s {
		e, flags := &s[i], len(b)
		if b = append(b, 0); l == nil {
			b = append(b, byte(e.Status))
		} else {
			b = binary.LittleEndian.AppendUint32(b, l.checksums[e.Status])
		}
		b = binary.AppendVarint(b, e.OccurredAt-base)
		if e.PromisedBy != 0 {
			b[flags] |= scheduledPromise
			b, promise = binary.AppendVarint(b, e.PromisedBy-promise), e.PromisedBy
		}
		if e.StartsAt != 0 {
			b[flags] |= scheduledStart
			b, start = binary.AppendVarint(b, e.StartsAt-start), e.StartsAt
		}
		if e.Sequence != 0 || e.ZeroSequence {
			b[flags] |= scheduledSequence
			b = binary.AppendVarint(b, e.Sequence)
		}
	}
	return b
}

// ReadSchedule appends the entries in b to s.
func ReadSchedule(s Schedule, b []byte, base int64, l *Lifecycle) (Schedule, error) {
	failed := false
	varint := func() int64 {
		v, n := binary.Varint(b)
		b, failed = b[max(n, 0):], failed || n <= 0
		return v
	}
	for promise, start := base, base; len(b) > 0; {
		var e Scheduled
		flags := b[0]
		switch {
		case l == nil:
			e.Status, b = Status(b[1]), b[2:]
		case len(b) < 5 || flags > scheduledFlags:
			return s, errSchedule
		default:
			e.Status, b = l.WithChecksum(binary.LittleEndian.Uint32(b[1:])), b[5:]
		}
		e.OccurredAt = base + varint()
		if flags&scheduledPromise != 0 {
			promise += varint()
			e.PromisedBy = promise
		}
		if flags&scheduledStart != 0 {
			start += varint()
			e.StartsAt = start
		}
		if flags&scheduledSequence != 0 {
			e.Sequence = varint()
			e.ZeroSequence = e.Sequence == 0
		}
		if failed {
			return s, errSchedule
		}
		s = append(s, e)
	}
	return s, nil
}

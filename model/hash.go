package model

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"
)

// HashEvent returns the content hash of e, ignoring e.Hash. It covers the decoded fields, so
// duplicates are detected in any format and lifecycle. Rows store it, so it must never change.
func (l *Lifecycle) HashEvent(e *Event) uint64 {
	var buf [512]byte
	b := appendHashed(buf[:0], e.DeliveryID)
	b = appendHashed(b, e.EventID)
	b = appendHashed(b, l.SentName(e))
	b = binary.LittleEndian.AppendUint64(b, uint64(e.OccurredAt))
	if e.Sequenced {
		b = append(b, 1)
		b = binary.LittleEndian.AppendUint64(b, uint64(e.Sequence))
	} else {
		b = append(b, 0)
	}
	for a, v := range &e.Dimensions {
		if v != "" {
			b = appendHashed(b, Dimension(a).String())
			b = appendHashed(b, v)
		}
	}
	if e.PromisedBy != 0 || e.StartsAt != 0 {
		b = appendHashed(b, "schedule")
		b = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, uint64(e.PromisedBy)), uint64(e.StartsAt))
	}
	if e.Correction.Recorded() { // so that the original event supersedes an otherwise equal correction
		return xxhash.Sum64(b) - 1
	}
	return xxhash.Sum64(b)
}

// appendHashed appends s with a length prefix, so that field boundaries affect the hash.
func appendHashed(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

// SentName returns the status name as the producer sent it.
func (l *Lifecycle) SentName(e *Event) string {
	if e.RawStatus != "" {
		return e.RawStatus
	}
	return l.Name(e.Status)
}

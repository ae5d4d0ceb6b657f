package closings

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strconv"

	"deliverystat/model"
	"deliverystat/model/packed"
)

const (
	statusBits = 8
	perRow     = 8  // entries of a row on average, at most
	maxChanged = 32 // with this many changed buckets, all rows are sent
)

// entry is the number of deliveries that closed in one bucket with one status.
type entry struct{ key, n int64 }

func (e entry) bucket() int64 { return e.key >> statusBits }
func (e entry) status() int   { return int(e.key & (1<<statusBits - 1)) }

// Buckets holds the closings of one scope in one partition. The zero value is empty.
//
// The entries are spread over a number of rows that grows with them. A store with a few closings
// needs one row, and a closing in a busy region rewrites one of many small rows.
type Buckets struct {
	entries []entry // by key, without zeros
	changed []int64 // buckets changed in this epoch
	rows    int     // at the end of the previous epoch
}

// Add counts n more closings.
func (b *Buckets) Add(bucket int64, status model.Status, n int64) {
	key := bucket<<statusBits | int64(status)
	i, found := slices.BinarySearchFunc(b.entries, key, func(e entry, key int64) int { return cmp.Compare(e.key, key) })
	switch {
	case !found:
		b.entries = slices.Insert(b.entries, i, entry{key, n})
	case b.entries[i].n == -n:
		b.entries = slices.Delete(b.entries, i, i+1)
	default:
		b.entries[i].n += n
	}
	b.touch(bucket)
}

// HasBefore reports whether there is a bucket before first.
func (b *Buckets) HasBefore(first int64) bool {
	return len(b.entries) > 0 && b.entries[0].bucket() < first
}

// Trim drops the buckets before first.
func (b *Buckets) Trim(first int64) {
	n := 0
	for ; n < len(b.entries) && b.entries[n].bucket() < first; n++ {
		b.touch(b.entries[n].bucket())
	}
	b.entries = slices.Delete(b.entries, 0, n)
}

func (b *Buckets) touch(bucket int64) {
	if len(b.changed) < maxChanged && !slices.Contains(b.changed, bucket) {
		b.changed = append(b.changed, bucket)
	}
}

// Cut ends the epoch and appends the rows of scope: all if full, or else those that changed in it,
// including emptied ones. The rows depend only on the entries, so a recount gives the same ones.
func (b *Buckets) Cut(out []model.ScopeCounts, scope string, full bool) []model.ScopeCounts {
	if !full && len(b.changed) == 0 {
		return out
	}
	rows := rowsFor(len(b.entries))
	all := full || rows != b.rows || rows == 0 || len(b.changed) == maxChanged
	send := slices.Repeat([]bool{all}, max(rows, b.rows))
	if !all {
		for _, bucket := range b.changed {
			send[bucket%int64(rows)] = true
		}
	}
	counts := make([][]model.StatusCount, len(send))
	for _, e := range b.entries {
		if row := e.bucket() % int64(rows); send[row] {
			counts[row] = append(counts[row], model.StatusCount{Status: strconv.Itoa(len(counts[row])), Live: e.key, Closed: e.n})
		}
	}
	for row := range send {
		if send[row] && (!full || counts[row] != nil) {
			out = append(out, model.ScopeCounts{Scope: Marker + strconv.Itoa(row) + "/" + scope, Counts: counts[row]})
		}
	}
	b.rows, b.changed = rows, nil
	return out
}

func rowsFor(entries int) (rows int) {
	for rows*perRow < entries {
		rows = 2*rows + 1 // odd, so that closings on the hour are spread too
	}
	return rows
}

// Len returns the number of combinations of a bucket and a status that have closings.
func (b *Buckets) Len() int { return len(b.entries) }

// AppendPacked appends a compact form of b, which must not have changed since [Buckets.Cut].
func (b *Buckets) AppendPacked(out []byte) []byte {
	var key int64
	for _, e := range b.entries {
		out, key = appendEntry(out, e, key), e.key
	}
	return out
}

// Unpack replaces b by what [Buckets.AppendPacked] wrote.
func (b *Buckets) Unpack(s string) {
	b.entries = b.entries[:0]
	for e := (entry{}); s != ""; {
		e, s = cutEntry(s, e.key)
		b.entries = append(b.entries, e)
	}
	b.rows, b.changed = rowsFor(len(b.entries)), nil
}

// PackedHasBefore is [Buckets.HasBefore] for what [Buckets.AppendPacked] wrote.
func PackedHasBefore(s string, first int64) bool {
	e, _ := cutEntry(s, 0)
	return s != "" && e.bucket() < first
}

// appendEntry appends the difference of the key of e from the previous one, and its count.
func appendEntry(b []byte, e entry, previous int64) []byte {
	return binary.AppendVarint(binary.AppendVarint(b, e.key-previous), e.n)
}

func cutEntry(s string, previous int64) (e entry, rest string) {
	difference, rest := packed.CutSigned(s)
	n, rest := packed.CutSigned(rest)
	return entry{previous + difference, n}, rest
}

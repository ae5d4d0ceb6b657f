package api

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"deliverystat/codecs"
)

// A cursor is the place of the last delivery of a page, after a sum of it and of
// what was asked for. So it needs no memory on the server: it survives restarts
// and works on every replica.
const (
	cursorVersion = 1
	cursorSum     = 8 // bytes
)

// detailCursor says what a cursor is.
const detailCursor = "must be the next_cursor of a response to the same query"

// sum hashes a place, and what decides which deliveries a list has and their
// order. It finds mistakes, not forgery: a place is no secret.
func (q *query) sum(place []byte) [cursorSum]byte {
	status := ""
	if q.status != nil {
		status = fmt.Sprint(*q.status)
	}
	dimension, value := "", ""
	if len(q.where) > 0 {
		dimension, value = q.where[0].Dimension.String(), q.where[0].Value
	}
	// What older releases knew comes first and alone, so that their cursors go on working.
	question := fmt.Appendf(nil, "%q %q %q %q %d %q", status, dimension, value, q.orderID, q.olderThan, place)
	if q.combined() {
		question = fmt.Appendf(question, " where %q", q.where[1:])
	}
	if q.search != "" {
		question = fmt.Appendf(question, " search %q", q.search)
	}
	if q.takenBy != nil {
		question = fmt.Appendf(question, " taken by %q", *q.takenBy)
	}
	if q.stuck {
		question = append(question, " stuck"...)
	}
	if q.closed {
		question = fmt.Appendf(question, " closed since %d", q.closedSince)
	}
	if q.snoozedLast {
		question = append(question, " snoozed last"...)
	}
	if q.orderStatus != nil {
		question = fmt.Appendf(question, " in %d", *q.orderStatus)
	}
	if q.by != "" {
		question = fmt.Appendf(question, " by %q in order %q", q.by, q.groupOrder)
	} else if q.order != q.usualOrder() {
		question = fmt.Appendf(question, " order %d", q.order)
	}
	sum := sha256.Sum256(question)
	return [cursorSum]byte(sum[:])
}

// nextCursor makes the cursor for what follows key.
func (q *query) nextCursor(key *codecs.LiveKey) string {
	place := binary.AppendVarint(nil, key.Time)
	place = binary.AppendUvarint(place, uint64(key.Partition))
	place = append(place, key.ID...)
	sum := q.sum(place)
	return base64.RawURLEncoding.EncodeToString(slices.Concat([]byte{cursorVersion}, sum[:], place))
}

// readCursor reads what nextCursor made for the same question; nil without a
// cursor.
func (q *query) readCursor() (*codecs.LiveKey, error) {
	if q.cursor == "" {
		return nil, nil
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(q.cursor)
	if err != nil || len(b) < 1+cursorSum || b[0] != cursorVersion {
		return nil, errors.New(detailCursor)
	}
	place := b[1+cursorSum:]
	since, n := binary.Varint(place)
	partition, m := binary.Uvarint(place[max(n, 0):])
	if n <= 0 || m <= 0 || partition > math.MaxInt32 || [cursorSum]byte(b[1:]) != q.sum(place) {
		return nil, errors.New(detailCursor)
	}
	return &codecs.LiveKey{Time: since, Partition: int32(partition), ID: string(place[n+m:])}, nil
}

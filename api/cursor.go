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

// A cursor is a version byte, a checksum, and the sort key of the last item of a page. It needs no
// server state, so it survives restarts and works on every replica.
const (
	cursorVersion = 1
	checksumSize  = 8 // bytes
)

const detailCursor = "must be the next_cursor of a response to the same query"

// checksum covers a sort key and the filters and order of the query, to detect the cursor of another
// query. It is no signature: a cursor holds no secret, and replicas then need no shared key.
func (q *query) checksum(sortKey []byte) [checksumSize]byte {
	status := ""
	if q.status != nil {
		status = fmt.Sprint(*q.status)
	}
	dimension, value := "", ""
	if len(q.where) > 0 {
		dimension, value = q.where[0].Dimension.String(), q.where[0].Value
	}
	// Newer parameters are appended only if set, so that the cursors of older releases stay valid.
	canonical := fmt.Appendf(nil, "%q %q %q %q %d %q", status, dimension, value, q.orderID, q.olderThan, sortKey)
	if q.combined() {
		canonical = fmt.Appendf(canonical, " where %q", q.where[1:])
	}
	if q.search != "" {
		canonical = fmt.Appendf(canonical, " search %q", q.search)
	}
	if q.claimedBy != nil {
		canonical = fmt.Appendf(canonical, " taken by %q", *q.claimedBy)
	}
	if q.stuck {
		canonical = append(canonical, " stuck"...)
	}
	if promise := q.promise(); promise != codecs.NotJudged {
		canonical = fmt.Appendf(canonical, " %s", promise)
	}
	if q.minLive != 0 {
		canonical = fmt.Appendf(canonical, " of at least %d", q.minLive)
	}
	if q.closed {
		canonical = fmt.Appendf(canonical, " closed since %d", q.closedSince)
	}
	if q.snoozedLast {
		canonical = append(canonical, " snoozed last"...)
	}
	if q.orderStatus != nil {
		canonical = fmt.Appendf(canonical, " in %d", *q.orderStatus)
	}
	if q.by != "" {
		canonical = fmt.Appendf(canonical, " by %q in order %q", q.by, q.groupOrder)
	} else if q.order != q.defaultOrder() {
		canonical = fmt.Appendf(canonical, " order %d", q.order)
	}
	sum := sha256.Sum256(canonical)
	return [checksumSize]byte(sum[:])
}

// nextCursor returns the cursor of the page that starts after key.
func (q *query) nextCursor(key *codecs.LiveKey) string {
	sortKey := binary.AppendVarint(nil, key.Time)
	sortKey = binary.AppendUvarint(sortKey, uint64(key.Partition))
	sortKey = append(sortKey, key.ID...)
	sum := q.checksum(sortKey)
	return base64.RawURLEncoding.EncodeToString(slices.Concat([]byte{cursorVersion}, sum[:], sortKey))
}

// readCursor returns the sort key in q.cursor, or nil if there is no cursor.
func (q *query) readCursor() (*codecs.LiveKey, error) {
	if q.cursor == "" {
		return nil, nil
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(q.cursor)
	if err != nil || len(b) < 1+checksumSize || b[0] != cursorVersion {
		return nil, errors.New(detailCursor)
	}
	sortKey := b[1+checksumSize:]
	since, n := binary.Varint(sortKey)
	partition, m := binary.Uvarint(sortKey[max(n, 0):])
	if n <= 0 || m <= 0 || partition > math.MaxInt32 || [checksumSize]byte(b[1:]) != q.checksum(sortKey) {
		return nil, errors.New(detailCursor)
	}
	return &codecs.LiveKey{Time: since, Partition: int32(partition), ID: string(sortKey[n+m:])}, nil
}

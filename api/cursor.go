package api

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"deliverystat/model"
)

// A cursor is a version byte, a checksum, and the sort key of the last item of a page. It needs no
// server state, so it survives restarts and works on every replica.
//
// Urgency changes with time alone, which would move deliveries between pages. So with attention, the sort
// key starts with the time of the first page, at which all pages are judged.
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
	// The other parameters are appended only if they are set.
	canonical := fmt.Appendf(nil, "%q %q %q %q %d %q", status, dimension, value, q.orderID, q.olderThan, sortKey)
	add := func(set bool, format string, args ...any) {
		if set {
			canonical = fmt.Appendf(canonical, format, args...)
		}
	}
	if len(q.where) > 1 {
		canonical = fmt.Appendf(canonical, " where %q", q.where[1:])
	}
	add(q.search != "", " search %q", q.search)
	add(q.searchWhole, " whole")
	if q.claimedBy != nil {
		canonical = fmt.Appendf(canonical, " taken by %q", *q.claimedBy)
	}
	add(q.owner != "", " owner %q", q.owner)
	add(q.attributes != nil, " named %q", q.attributes)
	add(q.late, " late")
	add(q.stuck, " stuck")
	add(q.overdue || q.atRisk, " %s", q.promise())
	add(q.attention, " attention")
	add(q.minLive != 0, " of at least %d", q.minLive)
	add(q.listsPast(), " closed since %d", q.closedSince)
	add(!q.from.IsZero() || !q.to.IsZero(), " in %d", q.period())
	add(q.recent, " %s", paramRecent)
	add(q.snoozedLast, " snoozed last")
	if q.orderStatus != nil {
		canonical = fmt.Appendf(canonical, " in %d", *q.orderStatus)
	}
	add(q.by != "", " by %q in order %q", q.by, q.groupOrder)
	add(q.by == "" && q.order != q.defaultOrder(), " order %d", q.order)
	sum := sha256.Sum256(canonical)
	return [checksumSize]byte(sum[:])
}

// nextCursor returns the cursor of the page that starts after key.
func (q *query) nextCursor(key *model.LiveKey) string {
	var sortKey []byte
	if q.attention {
		sortKey = binary.AppendVarint(nil, q.judgedAt)
	}
	sortKey = binary.AppendVarint(sortKey, key.Time)
	sortKey = binary.AppendUvarint(sortKey, uint64(key.Partition))
	sortKey = append(sortKey, key.ID...)
	sum := q.checksum(sortKey)
	return base64.RawURLEncoding.EncodeToString(slices.Concat([]byte{cursorVersion}, sum[:], sortKey))
}

// readCursor sets after and judgedAt from q.cursor, if there is one.
func (q *query) readCursor() error {
	if q.cursor == "" {
		return nil
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(q.cursor)
	if err != nil || len(b) < 1+checksumSize || b[0] != cursorVersion || [checksumSize]byte(b[1:]) != q.checksum(b[1+checksumSize:]) {
		return errors.New(detailCursor)
	}
	sortKey := b[1+checksumSize:]
	if q.attention { // the clock of another replica may be ahead, but not by a day
		at, n := binary.Varint(sortKey)
		if at <= 0 || at > time.Now().Add(24*time.Hour).UnixNano() {
			return errors.New(detailCursor)
		}
		q.judgedAt, sortKey = at, sortKey[n:]
	}
	since, n := binary.Varint(sortKey)
	partition, m := binary.Uvarint(sortKey[max(n, 0):])
	if n <= 0 || m <= 0 || partition > math.MaxInt32 {
		return errors.New(detailCursor)
	}
	q.after = &model.LiveKey{Time: since, Partition: int32(partition), ID: string(sortKey[n+m:])}
	return nil
}

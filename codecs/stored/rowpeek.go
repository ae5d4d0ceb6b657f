package stored

import (
	"cmp"

	"deliverystat/internal/wire"
	"deliverystat/model"
)

// ClosedBefore reports whether a stored row certainly has a terminal status that began before t. It takes a fraction of
// the time of decoding the row. It is false for a damaged row, and for one with corrections, which can state the closing time.
func ClosedBefore(l *model.Lifecycle, b []byte, t int64) bool {
	r := rowReader{Reader: wire.NewReader(b), lifecycle: l}
	var (
		latest    model.OrderKey
		name, raw string
		since     int64
	)
	for r.Next() {
		switch r.Field {
		case rowLatest:
			if name = r.orderKey(&latest); latest.OccurredAt >= t || !l.Terminal(latest.Status) {
				return false
			}
		case rowRawStatus:
			raw = r.string()
		case rowSince:
			since = r.Int()
		case rowCorrections:
			return false
		default:
			r.Skip()
		}
	}
	status, _ := l.Parse(cmp.Or(raw, name)) // as in [model.Lifecycle.ResolveRow]
	return r.Err == nil && l.Terminal(status) && since < t
}

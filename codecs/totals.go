package codecs

import (
	"maps"
	"slices"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// Totals is the value of a [TotalKey] in count-per-status-table. TotalKey("") counts all
// deliveries, and TotalKey("region=seoul") those with one value of a configured dimension; that key
// is absent while there are none.
//
// It has no closed counts, because those in the row include deliveries from before the closed
// window. Nor does one row say whether every input partition has reported, which is not so at the
// first start and during a rebuild. gokaclient.CountsView covers both.
type Totals struct {
	// Live is the number of live deliveries by status. Statuses without any are absent.
	Live map[string]int64
}

// TotalsCodec is the goka.Codec of count-per-status-table. Its values are of type *[Totals]. Use it
// only for a [TotalKey]: the other rows of the table are internal.
type TotalsCodec struct{}

// Encode returns the row of a [Totals] or of a pointer to one. It is meant for tests: only the
// service writes the table.
func (TotalsCodec) Encode(value any) ([]byte, error) {
	totals, err := valueOf[Totals](value)
	if err != nil {
		return nil, err
	}
	var counts []model.StatusCount
	for _, status := range slices.Sorted(maps.Keys(totals.Live)) {
		counts = append(counts, model.StatusCount{Status: status, Live: totals.Live[status]})
	}
	return stored.AppendCounts(nil, counts), nil
}

// Decode returns a *[Totals].
func (TotalsCodec) Decode(data []byte) (any, error) {
	counts, err := stored.ReadCounts(data)
	if err != nil {
		return nil, err
	}
	totals := &Totals{Live: make(map[string]int64, len(counts))}
	for _, c := range counts {
		if c.Live != 0 {
			totals.Live[c.Status] = c.Live
		}
	}
	return totals, nil
}

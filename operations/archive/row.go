package archive

import (
	"time"

	"deliverystat/codecs"
	"deliverystat/kafka"
	"deliverystat/model"
)

// Row is a record of delivery-summaries as analysts see it. Columns are only ever added. All but told_at and
// the Kafka coordinates may be null: a record that is not a summary is kept too, with its key as the delivery
// ID.
//
// The encodings are those that every reader supports: vectorized readers have long rejected newer ones. Times
// are in microseconds, because not all readers support nanoseconds.
type Row struct {
	DeliveryID string   `parquet:"delivery_id,optional,plain"`
	Outcome    string   `parquet:"outcome,optional,dict"`
	Status     string   `parquet:"status,optional,dict"`
	RawStatus  string   `parquet:"raw_status,optional,dict"`
	OrderID    string   `parquet:"order_id,optional,plain"`
	StoreID    string   `parquet:"store_id,optional,dict"`
	Region     string   `parquet:"region,optional,dict"`
	Service    string   `parquet:"service,optional,dict"`
	OpenedAt   int64    `parquet:"opened_at,optional,timestamp(microsecond)"`
	ClosedAt   int64    `parquet:"closed_at,optional,timestamp(microsecond)"`
	Duration   *float64 `parquet:"duration_seconds,optional"`
	Timeline   []Stay   `parquet:"timeline,list"`
	Unreadable []byte   `parquet:"unreadable,optional,plain"`

	ToldAt    int64 `parquet:"told_at,timestamp(microsecond)"`
	Partition int32 `parquet:"kafka_partition"`
	Offset    int64 `parquet:"kafka_offset"`

	Correction *Correction `parquet:"correction,optional"`

	PromisedBy      int64        `parquet:"promised_by,optional,timestamp(microsecond)"`
	FirstPromisedBy int64        `parquet:"first_promised_by,optional,timestamp(microsecond)"`
	StartsAt        int64        `parquet:"starts_at,optional,timestamp(microsecond)"`
	Delay           *float64     `parquet:"delay_seconds,optional"`
	Partial         *bool        `parquet:"partial,optional"`
	Stays           []SingleStay `parquet:"stays,list,optional"` // Iceberg can add only optional columns to a table
}

// AttributedRow is the Row of a day on which a summary has attributes. Other days lack the column, so that
// their files have the same bytes in every release.
type AttributedRow struct {
	Row
	Attributes map[string]string `parquet:"attributes,optional" parquet-key:",dict" parquet-value:",plain"`
}

// ArrivedRow is the Row of a day on which a summary has an arrival. The days before that lack the column, for the same reason.
type ArrivedRow struct {
	AttributedRow
	ArrivedAt int64 `parquet:"arrived_at,optional,timestamp(microsecond)"`
}

// columns says which of the three types of rows a file has. Each has the columns of the earlier ones.
type columns uint8

const (
	ofRow columns = iota
	ofAttributedRow
	ofArrivedRow
)

// needs returns the fewest columns that hold row.
func (row *ArrivedRow) needs() columns {
	switch {
	case row.ArrivedAt != 0:
		return ofArrivedRow
	case row.Attributes != nil:
		return ofAttributedRow
	}
	return ofRow
}

// SingleStay is one uninterrupted time in a status.
type SingleStay struct {
	Status  string   `parquet:"status,optional,dict"`
	Since   int64    `parquet:"since,optional,timestamp(microsecond)"`
	Seconds *float64 `parquet:"seconds,optional"`
}

// Stay is a delivery's total time in one status.
type Stay struct {
	Status  string   `parquet:"status,optional,dict"`
	First   int64    `parquet:"first,optional,timestamp(microsecond)"`
	Last    int64    `parquet:"last,optional,timestamp(microsecond)"`
	Seconds *float64 `parquet:"seconds,optional"`

	Correction *Correction `parquet:"correction,optional"`
}

// Correction says who set a status in place of the system of record, and why.
type Correction struct {
	Kind   string `parquet:"kind,optional,dict"`
	By     string `parquet:"by,optional,dict"`
	Reason string `parquet:"reason,optional,dict"`
	AsOf   int64  `parquet:"as_of,optional,timestamp(microsecond)"`
}

func correctionOf(c *model.Correction) *Correction {
	if c == nil {
		return nil
	}
	return &Correction{c.Kind, c.By, c.Reason, micros(c.AsOf)}
}

// fill sets row to the content of a record, and reports whether that is a summary. s is a reusable buffer.
func (row *Row) fill(r *kafka.Record, partition int32, s *codecs.Summary) bool {
	stays := row.Stays[:0]
	*row = Row{Timeline: row.Timeline[:0], ToldAt: r.Timestamp.UnixMicro(), Partition: partition, Offset: r.Offset}
	if codecs.ReadSummary(r.Value, s) != nil {
		row.DeliveryID, row.Unreadable = string(r.Key), r.Value
		return false
	}
	row.DeliveryID, row.Outcome, row.Status, row.RawStatus = s.DeliveryID, s.Outcome, s.Status, s.RawStatus
	row.OrderID, row.StoreID, row.Region, row.Service = s.OrderID, s.StoreID, s.Region, s.Service
	row.OpenedAt, row.ClosedAt, row.Duration = micros(s.OpenedAt), micros(s.ClosedAt), s.DurationSeconds
	row.Correction = correctionOf(s.Correction)
	for _, stay := range s.Timeline {
		row.Timeline = append(row.Timeline, Stay{stay.Status, micros(stay.First), micros(stay.Last), stay.Seconds, correctionOf(stay.Correction)})
	}
	row.PromisedBy, row.FirstPromisedBy, row.StartsAt = micros(s.PromisedBy), micros(s.FirstPromisedBy), micros(s.StartsAt)
	row.Delay, row.Partial, row.Stays = s.DelaySeconds, new(s.Partial || lacksStays(s)), appendStays(stays, s)
	return true
}

// appendStays appends the stays of s. A summary omits them if its timeline says the same.
func appendStays(stays []SingleStay, s *codecs.Summary) []SingleStay {
	for _, stay := range s.Stays {
		stays = append(stays, SingleStay{stay.Status, micros(stay.Since), stay.Seconds})
	}
	if len(s.Stays) == 0 {
		for _, entry := range s.Timeline {
			stays = append(stays, SingleStay{entry.Status, micros(entry.First), entry.Seconds})
		}
	}
	if len(stays) == 0 {
		return nil // whatever the buffer has held before, so that equal rows give equal bytes
	}
	return stays
}

// lacksStays reports whether a status recurred in a stored summary that has no stays.
func lacksStays(s *codecs.Summary) bool {
	for i := 1; i < len(s.Timeline) && len(s.Stays) == 0; i++ {
		if s.Timeline[i-1].Last.After(s.Timeline[i].First) {
			return true
		}
	}
	return false
}

// micros rounds a time down to microseconds. An absent time becomes 0, which is stored as null.
func micros(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMicro()
}

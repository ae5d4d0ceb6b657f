package archive

import (
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/processors/kafka"
)

// Row is a record of delivery-summaries as analysts see it. Columns are only ever
// added. All but the last three may be null: a record that is no summary is kept
// too, with its key as the delivery ID.
//
// The encodings are those that every reader knows: vectorized readers have long
// refused the ones that are newer. Times are in microseconds, since nanoseconds
// are not read everywhere.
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
}

// Stay is the time that a delivery was in one status.
type Stay struct {
	Status  string   `parquet:"status,optional,dict"`
	First   int64    `parquet:"first,optional,timestamp(microsecond)"`
	Last    int64    `parquet:"last,optional,timestamp(microsecond)"`
	Seconds *float64 `parquet:"seconds,optional"`
}

// fill sets row to what a record says, and reports whether that is a summary.
func (row *Row) fill(r *kafka.Record, partition int32) bool {
	*row = Row{Timeline: row.Timeline[:0], ToldAt: r.Timestamp.UnixMicro(), Partition: partition, Offset: r.Offset}
	if gjson.ValidBytes(r.Value) && row.read(gjson.ParseBytes(r.Value)) {
		return true
	}
	*row = Row{
		DeliveryID: string(r.Key), Unreadable: r.Value, Timeline: row.Timeline[:0],
		ToldAt: row.ToldAt, Partition: partition, Offset: r.Offset,
	}
	return false
}

// read sets the columns of a summary. It returns false if it is none.
func (row *Row) read(summary gjson.Result) bool {
	good := summary.IsObject()
	summary.ForEach(func(name, value gjson.Result) bool {
		switch name.Str {
		case "delivery_id":
			good = good && text(&row.DeliveryID, value)
		case "outcome":
			good = good && text(&row.Outcome, value)
		case "status":
			good = good && text(&row.Status, value)
		case "raw_status":
			good = good && text(&row.RawStatus, value)
		case "order_id":
			good = good && text(&row.OrderID, value)
		case "store_id":
			good = good && text(&row.StoreID, value)
		case "region":
			good = good && text(&row.Region, value)
		case "service":
			good = good && text(&row.Service, value)
		case "opened_at":
			good = good && instant(&row.OpenedAt, value)
		case "closed_at":
			good = good && instant(&row.ClosedAt, value)
		case "duration_seconds":
			good = good && number(&row.Duration, value)
		case "timeline":
			good = good && value.IsArray()
			value.ForEach(func(_, entry gjson.Result) bool {
				var stay Stay
				good = good && stay.read(entry)
				row.Timeline = append(row.Timeline, stay)
				return good
			})
		}
		return good
	})
	return good && row.DeliveryID != "" && row.Outcome != ""
}

func (s *Stay) read(entry gjson.Result) bool {
	good := entry.IsObject()
	entry.ForEach(func(name, value gjson.Result) bool {
		switch name.Str {
		case "status":
			good = good && text(&s.Status, value)
		case "first":
			good = good && instant(&s.First, value)
		case "last":
			good = good && instant(&s.Last, value)
		case "seconds":
			good = good && number(&s.Seconds, value)
		}
		return good
	})
	return good
}

func text(to *string, value gjson.Result) bool {
	*to = value.Str
	return value.Type == gjson.String
}

func number(to **float64, value gjson.Result) bool {
	*to = &value.Num
	return value.Type == gjson.Number
}

// instant reads a time as microseconds. What lies between two of them counts as
// the earlier one.
func instant(to *int64, value gjson.Result) bool {
	t, err := time.Parse(time.RFC3339Nano, value.Str)
	*to = t.UnixMicro()
	return value.Type == gjson.String && err == nil
}

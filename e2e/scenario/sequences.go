package scenario

import (
	"fmt"
	"time"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// Step returns a record of the input with a sequence. Its event time and its timestamp are some time before
// [harness.BaseTime]. The event promises the delivery within two hours.
func (a *Backdated) Step(id string, sequence int, status string, ago time.Duration) kafka.Record {
	at := harness.BaseTime.Add(-ago)
	return kafka.Record{
		Topic: a.Events(), Partition: kafka.JavaPartition([]byte(id), Partitions), Key: []byte(id), Timestamp: at,
		Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"sequence":%d,"occurred_at":%q,"promised_by":%q}`,
			id, status, sequence, at.Format(time.RFC3339), at.Add(2*time.Hour).Format(time.RFC3339)),
	}
}

// ClosedByASlowClock returns the steps of a delivery that was DELIVERED some time ago, with the sequence 4. The step
// before is stamped a minute later than the closing. The sequence 2 is left for a delayed step.
func (a *Backdated) ClosedByASlowClock(id string, ago time.Duration) []kafka.Record {
	return []kafka.Record{
		a.Step(id, 1, "CREATED", ago+DeliveryTakes),
		a.Step(id, 3, "DELIVERING", ago-time.Minute),
		a.Step(id, 4, "DELIVERED", ago),
	}
}

// PassTime returns a live delivery for each partition, so that stream time reaches some time ago.
func (a *Backdated) PassTime(ago time.Duration) []kafka.Record {
	var records []kafka.Record
	for n := 0; len(records) < Partitions; n++ {
		record := a.Step(fmt.Sprint("other-", n), 1, "DELIVERING", ago)
		if int(record.Partition) == len(records) {
			records = append(records, record)
		}
	}
	return records
}

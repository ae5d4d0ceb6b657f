package trial_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
)

// pastTen returns a time on the morning of the examples.
func pastTen(minute int) time.Time { return time.Date(2026, 5, 4, 10, minute, 0, 0, time.UTC) }

// tableChange returns a change of Debezium that was committed at a minute. The connector is half an hour behind.
func tableChange(topic, op string, minute int, row string) input.Record {
	field := map[bool]string{false: "after", true: "before"}[op == "d"]
	value := fmt.Sprintf(`{"op":%q,%q:%s,"source":{"connector":"postgresql","table":"t","ts_ms":%d,"lsn":%d}}`,
		op, field, row, pastTen(minute).UnixMilli(), 7000+minute)
	return input.Record{Topic: topic, Key: `{"delivery_id":"P1"}`, Value: []byte(value), Timestamp: pastTen(minute + 30).UnixNano()}
}

func rowAt(status, timeColumn string, minute int) string {
	return fmt.Sprintf(`{"delivery_id":"P1","status":%q,%q:%q}`, status, timeColumn, pastTen(minute).Format(time.RFC3339))
}

func scanOf(status string, minute int) input.Record {
	return input.Record{Topic: "scans", Key: "P1", Value: []byte(rowAt(status, "occurred_at", minute)), Timestamp: pastTen(minute).UnixNano()}
}

// The records of the table keep their order, and the other topic's record arrives at each place among them.
func TestADeleteWithoutAProfileIsOrderedAgainstOtherTopicsByItsCommit(t *testing.T) {
	const removed, scanned = "live: none; closed: none", "live: DELIVERING 1; closed: none"
	for _, timeColumn := range []string{"occurred_at", "updated_at"} {
		row := rowAt("PICKED_UP", timeColumn, 0)
		onlyKey := fmt.Sprintf(`{"delivery_id":"P1","status":"",%q:"1970-01-01T00:00:00Z"}`, timeColumn)
		for _, before := range []string{row, onlyKey} {
			deleted := []input.Record{tableChange("parcels", "c", 0, row), tableChange("parcels", "d", 15, before)}
			for name, c := range map[string]struct {
				table []input.Record
				other input.Record
				want  string
			}{
				"a scan before the delete":    {deleted, scanOf("DELIVERING", 13), removed},
				"a scan after the delete":     {deleted, scanOf("DELIVERING", 17), scanned},
				"a closing before the delete": {deleted, scanOf("DELIVERED", 13), "live: none; closed: DELIVERED 1"},
				"an insert in another table":  {deleted, tableChange("scans", "c", 13, rowAt("DELIVERING", timeColumn, 13)), removed},
				"a later insert there":        {deleted, tableChange("scans", "c", 17, rowAt("DELIVERING", timeColumn, 17)), scanned},
				"the row is inserted again":   {append(slices.Clip(deleted), tableChange("parcels", "c", 15, row)), scanOf("DELIVERING", 10), scanned},
				"a snapshot has it again":     {append(slices.Clip(deleted), tableChange("parcels", "r", 25, row)), scanOf("DELIVERING", 10), scanned},
			} {
				for place := range len(c.table) + 1 {
					log := slices.Insert(slices.Clone(c.table), place, c.other)
					require.Equal(t, c.want, countsOf(republished(t, "", log)), "%s, at place %d, after %s", name, place, before)
				}
			}
		}
	}
}

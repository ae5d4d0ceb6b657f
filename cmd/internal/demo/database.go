package demo

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"maps"
	"sync"
	"time"

	"deliverystat/model"
	"deliverystat/processors/simulator"
)

// keepClosed is how long the database keeps a closed delivery. A whole window would take hundreds of megabytes.
const keepClosed = 3 * time.Hour

// database stands in for the table of the simulated company. It learns of each change from the simulator, never from Kafka.
type database struct {
	lifecycle *model.Lifecycle

	mu   sync.Mutex
	rows map[string]delivery
}

// delivery is the last event of a delivery, with its start.
type delivery struct {
	model.Event
	start int64
}

// observe stores the change that a record reports.
func (db *database) observe(r *simulator.Record) {
	if r.Kind == simulator.IsDuplicate || r.Kind == simulator.IsMalformed {
		return
	}
	db.mu.Lock()
	defer db.mu.Unlock()
	d := db.rows[r.Key]
	if r.Event.OccurredAt >= d.OccurredAt {
		d.Event = r.Event
	}
	d.start = cmp.Or(d.start, r.Event.StartsAt)
	db.rows[r.Key] = d
}

// snapshot deletes the rows that closed long ago, and returns a copy of the others with the time of that copy.
func (db *database) snapshot() (map[string]delivery, time.Time) {
	db.mu.Lock()
	defer db.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(db.rows, func(_ string, d delivery) bool {
		return db.lifecycle.Terminal(d.Status) && d.OccurredAt < now.Add(-keepClosed).UnixNano()
	})
	return maps.Clone(db.rows), now
}

// export returns all rows as CSV, and the time of the export.
func (db *database) export() (*bytes.Buffer, time.Time, error) {
	rows, at := db.snapshot()
	table := [][]string{{"delivery_id", "status", "updated_at", "closed_at", "promised_by", "starts_at"}}
	for a := range model.NumDimensions {
		table[0] = append(table[0], a.String())
	}
	for id, d := range rows {
		status, closedAt := db.lifecycle.Name(d.Status), ""
		if d.Status == model.Unknown {
			status = d.RawStatus
		}
		if db.lifecycle.Terminal(d.Status) {
			closedAt = timeCell(d.OccurredAt)
		}
		row := []string{id, status, timeCell(d.OccurredAt), closedAt, timeCell(d.PromisedBy), timeCell(d.start)}
		table = append(table, append(row, d.Dimensions[:]...))
	}
	var text bytes.Buffer
	err := csv.NewWriter(&text).WriteAll(table)
	if err != nil {
		return nil, at, fmt.Errorf("exporting the simulated database: %w", err)
	}
	return &text, at, nil
}

// timeCell formats Unix nanoseconds; 0 is an empty cell.
func timeCell(t int64) string {
	if t == 0 {
		return ""
	}
	return time.Unix(0, t).UTC().Format(time.RFC3339Nano)
}

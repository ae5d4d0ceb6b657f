package main

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/lovoo/goka"

	"deliverystat/codecs"
)

// allowedLateness is the --allowed-lateness of serve. A new delivery with the same ID opens only after that time.
const allowedLateness = 24 * time.Hour

// charge is what a store owes for one delivery. The row of an ID has a charge for each delivery that has used that ID.
type charge struct {
	StoreID  string    `json:"store_id"`
	Fee      int64     `json:"fee"`
	ClosedAt time.Time `json:"closed_at"`
	Latest   bool      `json:"latest"` // the charge is for the latest summary of its ID
}

// chargeFor returns the charge for a delivery with this summary, or nil if it is free.
func chargeFor(s *codecs.Summary) *charge {
	switch s.Outcome {
	case "DELIVERED":
		return &charge{StoreID: s.StoreID, Fee: 3000, ClosedAt: s.ClosedAt, Latest: true}
	case "RETURNED":
		return &charge{StoreID: s.StoreID, Fee: 4500, ClosedAt: s.ClosedAt, Latest: true}
	case codecs.ReopenedName: // a retraction: the delivery is live again, or was removed
		return nil
	default: // cancelled, failed or abandoned
		return nil
	}
}

// graph defines the processor. Partitions write to log concurrently, one line per call.
func graph(prefix string, log io.Writer) *goka.GroupGraph {
	return goka.DefineGroup(goka.Group(prefix+"settlement"),
		goka.Input(goka.Stream(prefix+"delivery-summaries"), new(codecs.SummaryCodec), func(ctx goka.Context, message any) {
			settle(ctx, message.(*codecs.Summary), log)
		}),
		goka.Persist(new(chargesCodec)),
	)
}

// settle replaces the charge of a delivery, and keeps those of earlier deliveries with the same ID. It is idempotent:
// redelivered summaries arrive in their original order and end in the same row. A running total per store would count
// them twice.
func settle(ctx goka.Context, summary *codecs.Summary, log io.Writer) {
	previous, _ := ctx.Value().([]charge)
	next := slices.DeleteFunc(slices.Clone(previous), func(c charge) bool {
		sameDelivery := !summary.OpenedAt.After(c.ClosedAt.Add(allowedLateness))
		// After a reread, the retraction can have the times of a later delivery with the same ID.
		retracted := c.Latest && summary.Outcome == codecs.ReopenedName
		return sameDelivery || retracted
	})
	for i := range next {
		next[i].Latest = false
	}
	kept := len(next)
	if c := chargeFor(summary); c != nil {
		next = append(next, *c)
	}
	// Write even an unchanged row: the previous write may not have reached Kafka.
	if len(next) == 0 {
		ctx.Delete()
	} else {
		ctx.SetValue(next)
	}

	if slices.EqualFunc(previous, next, func(a, b charge) bool { return a.StoreID == b.StoreID && a.Fee == b.Fee }) {
		return
	}
	for _, c := range previous[kept:] {
		_, _ = fmt.Fprintf(log, "retract %s store=%s fee=%d outcome=%s\n", ctx.Key(), c.StoreID, c.Fee, summary.Outcome)
	}
	for _, c := range next[kept:] {
		_, _ = fmt.Fprintf(log, "charge %s store=%s fee=%d outcome=%s\n", ctx.Key(), c.StoreID, c.Fee, summary.Outcome)
	}
}

// chargesCodec stores a []charge as JSON.
type chargesCodec struct{}

func (chargesCodec) Encode(value any) ([]byte, error) { return json.Marshal(value) }

func (chargesCodec) Decode(data []byte) (any, error) {
	var charges []charge
	err := json.Unmarshal(data, &charges)
	return charges, err
}

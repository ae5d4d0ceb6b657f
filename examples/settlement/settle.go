package main

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/lovoo/goka"

	"deliverystat/codecs"
)

// charge is what a store owes for one delivery.
type charge struct {
	StoreID string `json:"store_id"`
	Fee     int64  `json:"fee"`
}

// chargeFor returns the charge for a delivery with this summary, or nil if it is free.
func chargeFor(s *codecs.Summary) *charge {
	switch s.Outcome {
	case "DELIVERED":
		return &charge{StoreID: s.StoreID, Fee: 3000}
	case "RETURNED":
		return &charge{StoreID: s.StoreID, Fee: 4500}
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
		goka.Persist(new(chargeCodec)),
	)
}

// settle replaces the charge of a delivery. It is idempotent because the row depends on the last
// summary alone: redelivered summaries arrive in their original order and end in the same row. A
// running total per store would count them twice.
func settle(ctx goka.Context, summary *codecs.Summary, log io.Writer) {
	previous, _ := ctx.Value().(*charge)
	next := chargeFor(summary)
	// Write even an unchanged row: the previous write may not have reached Kafka.
	if next == nil {
		ctx.Delete()
	} else {
		ctx.SetValue(next)
	}

	if previous != nil && next != nil && *previous == *next {
		return
	}
	if previous != nil {
		_, _ = fmt.Fprintf(log, "retract %s store=%s fee=%d outcome=%s\n", ctx.Key(), previous.StoreID, previous.Fee, summary.Outcome)
	}
	if next != nil {
		_, _ = fmt.Fprintf(log, "charge %s store=%s fee=%d outcome=%s\n", ctx.Key(), next.StoreID, next.Fee, summary.Outcome)
	}
}

// chargeCodec stores a *charge as JSON.
type chargeCodec struct{}

func (chargeCodec) Encode(value any) ([]byte, error) { return json.Marshal(value) }

func (chargeCodec) Decode(data []byte) (any, error) {
	c := new(charge)
	return c, json.Unmarshal(data, c)
}

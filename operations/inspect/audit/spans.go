package audit

import (
	"fmt"
	"strings"

	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/kafka"
	"deliverystat/model"
)

// place is where a record is, and why it is rejected, if it is.
type place struct {
	topic     string
	partition int32
	offset    int64
	reason    model.Reason
}

func placeOf(r *kafka.Record, reason model.Reason) place {
	return place{r.Topic, r.Partition, r.Offset, reason}
}

// outcome is why a record is reported.
type outcome int

const (
	withoutEffect outcome = iota // fails a verification
	liveAgain                    // likewise
	rejected
	lateOrSkipped
	needsRegistry
)

// spans sums up the records of each partition that are reported for the same cause.
type spans map[spanKey]span

type spanKey struct {
	outcome
	place // without its offset
}

type span struct {
	n           int
	first, last int64
	id          string // of the first
}

func (all spans) add(what outcome, at place, id string) {
	key := spanKey{what, at}
	key.offset = 0
	s := all[key]
	if s.n == 0 || at.offset < s.first {
		s.first, s.id = at.offset, strings.Clone(id)
	}
	s.n, s.last = s.n+1, max(s.last, at.offset)
	all[key] = s
}

// remedy returns the first step toward the repair of the spans that are faults.
func (all spans) remedy() (first Remedy) {
	for key := range all {
		switch key.outcome {
		case withoutEffect:
			return Reread
		case liveAgain:
			first = Reconcile
		default:
		}
	}
	return first
}

// lines describes each span, in no particular order.
func (all spans) lines() (faults, notes []string) {
	for key, s := range all {
		where := fmt.Sprintf("%s of %s/%d in offsets %d to %d", humanize.Count(s.n, "event"), key.topic, key.partition, s.first, s.last)
		if s.id != "" {
			where += fmt.Sprintf(" (first: delivery %q)", s.id)
		}
		switch key.outcome {
		case withoutEffect:
			if key.reason == "" {
				faults = append(faults, "skipped: "+where+" never took effect")
			} else {
				faults = append(faults, fmt.Sprintf("rejected as %s: %s never took effect; %s; then run deliverystat reread",
					key.reason, where, warnings.AdviceFixProducer))
			}
		case liveAgain:
			faults = append(faults, "revived: "+where+" ended deliveries that are live again from older events; run "+
				warnings.RepairCommand)
		case rejected:
			notes = append(notes, fmt.Sprintf("rejected as %s: %s", key.reason, where))
		case lateOrSkipped:
			notes = append(notes, "late or skipped: "+where+" left no row")
		case needsRegistry:
			notes = append(notes, "not compared: "+where+"; pass the same --schema-registry-url as to serve")
		}
	}
	return faults, notes
}

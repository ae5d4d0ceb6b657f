package simulator

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// Options configure a [Market]. Shares are of Events, from 0 to 1, and are met exactly as long as
// there are enough events that qualify: an event can only be late if its delivery was completed.
// Without ClockSkew, every event that counts as late or out of order really is older than one
// before it.
type Options struct {
	Events     int // records in all, malformed ones and duplicates included
	Deliveries int // deliveries that the events are about
	Seed       uint64

	Duplicates    float64 // repeats of an earlier event, some of them in another spelling
	OutOfOrder    float64 // first arrival after a newer event of the same open delivery
	Late          float64 // first arrival after the event that completed the delivery
	Malformed     float64 // records that the decoder rejects
	UnknownStatus float64 // events whose status no lifecycle has
	ClockSkew     time.Duration

	// Schedules are met on average. Every event of a promised delivery has its promise.
	Schedules Schedules

	// End is the latest event time, to the second; all event times lie within
	// Span before it. The market reads no clock, so End must be given.
	End  time.Time
	Span time.Duration // default 1h, at least 1m
	// FirstNumber is the number of the first delivery, so that two markets of
	// one day can have different deliveries.
	FirstNumber int

	// Rules are the settings for [Market.Truth]; the default is DefaultRules.
	Rules *referencemodel.Rules
}

// Validate returns all errors in the options, as [New] does, without planning a market.
func (o Options) Validate() error { return o.normalize() }

// normalize fills in defaults and reports all errors at once.
func (o *Options) normalize() error {
	o.Span = cmp.Or(o.Span, time.Hour)
	o.Rules = cmp.Or(o.Rules, new(referencemodel.DefaultRules()))
	o.End, o.Span = o.End.Truncate(time.Second), o.Span.Truncate(time.Second)
	var errs []error
	errorf := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	shares := []struct {
		name  string
		value float64
	}{
		{"duplicates", o.Duplicates},
		{"out-of-order", o.OutOfOrder},
		{"late", o.Late},
		{"malformed", o.Malformed},
		{"unknown-status", o.UnknownStatus},
		{"promised", o.Schedules.Promised},
		{"scheduled", o.Schedules.Scheduled},
		{"reassigned", o.Schedules.Reassigned},
	}
	for _, s := range shares {
		if !(s.value >= 0 && s.value <= 1) {
			errorf("%s %v: not a share from 0 to 1", s.name, s.value)
		}
	}
	if o.Events < 1 || o.Events > math.MaxInt32 {
		errorf("events %d: not from 1 to %d", o.Events, math.MaxInt32)
	}
	if o.Deliveries < 1 {
		errorf("deliveries %d: not at least 1", o.Deliveries)
	}
	if o.End.Before(time.Unix(0, referencemodel.EarliestTime).Add(o.Span)) {
		errorf("end %s: before 2015", o.End.Format(time.RFC3339))
	}
	if o.Span < time.Minute {
		errorf("span %s: not at least 1m", o.Span)
	}
	if o.ClockSkew < 0 || o.ClockSkew > o.Span/4 {
		errorf("clock-skew %s: not from 0 to %s, a quarter of the time that is simulated", o.ClockSkew, o.Span/4)
	}
	if len(errs) == 0 && o.fresh() < o.Deliveries {
		errorf("deliveries %d: more than the %d events that are neither duplicates nor malformed", o.Deliveries, o.fresh())
	}
	return errors.Join(errs...)
}

// number converts a share to a number of events.
func (o *Options) number(share float64) int { return int(math.Round(share * float64(o.Events))) }

// fresh returns the number of records that are neither duplicates nor malformed.
func (o *Options) fresh() int {
	return o.Events - o.number(o.Duplicates) - o.number(o.Malformed)
}

// Kind is the defect of real input that a record simulates, if any.
type Kind uint8

// The kinds of records. An unknown status is independent of the kind, and shows in the event.
const (
	InOrder Kind = iota
	IsOutOfOrder
	IsLate
	IsDuplicate
	IsMalformed
)

// Record is one record to produce.
type Record struct {
	Key   string // the delivery ID, valid also if the record is malformed
	Value []byte // the caller's to keep
	Kind  Kind
	Event model.Event // the decoded Value; zero if malformed, without content hash
}

package codecs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/internal/wire"
)

// PastCounts are the counts that were answered at some time: a record of the history.
type PastCounts struct {
	Position  Position      // every partition is known
	EventTime int64         // newest event time reflected, Unix nanoseconds; None
	Staleness time.Duration // the proved bound of then
	Window    time.Duration // how long closed deliveries were counted
	// Scopes has all deliveries first, and then the values of dimensions.
	Scopes []ScopeCounts
	// Complete names the dimensions of which all values are here, separated by commas. Of
	// others there may be some.
	Complete string
	// ClosedSince is the event time from which closed deliveries were counted, in Unix
	// nanoseconds; 0 if the answer named none.
	ClosedSince int64
	// Warnings are the types of the warnings that the answer had, separated by commas.
	Warnings string
}

// Scope returns the counts of a scope, or false if they are not known: its dimension was not
// counted, or the value was left out.
func (p *PastCounts) Scope(scope string) (ScopeCounts, bool) {
	for _, s := range p.Scopes {
		if s.Scope == scope {
			return s, true
		}
	}
	dimension, _, _ := strings.Cut(scope, "=")
	return ScopeCounts{Scope: scope}, p.Has(dimension)
}

// Has reports whether all values of a dimension are here.
func (p *PastCounts) Has(dimension string) bool {
	return slices.Contains(strings.Split(p.Complete, ","), dimension)
}

// fields describes a record, whose position is a text.
func (p *PastCounts) fields(position *string) func(*wire.Coder) {
	return func(c *wire.Coder) {
		c.Versioned()
		c.Text(2, &p.Position.TopicID)
		c.Text(3, position)
		c.Time(4, &p.EventTime)
		c.Int(5, (*int64)(&p.Staleness))
		c.Int(6, (*int64)(&p.Window))
		wire.Repeated(c, 7, &p.Scopes, ScopeCounts{}, (*ScopeCounts).fields)
		c.Text(8, &p.Complete)
		c.Int(9, &p.ClosedSince)
		c.Text(10, &p.Warnings)
	}
}

// AppendPastCounts appends the bytes of p.
func AppendPastCounts(b []byte, p *PastCounts) []byte {
	position := p.Position.String()
	return wire.AppendFields(b, p.fields(&position))
}

// ReadPastCounts reads the bytes of a record of the history.
func ReadPastCounts(b []byte) (*PastCounts, error) {
	p, position := &PastCounts{EventTime: None}, ""
	if err := wire.ReadFields(b, "past counts", p.fields(&position)); err != nil {
		return nil, err
	}
	if position != "" {
		read, err := ParsePosition(position, 0)
		if err != nil {
			return nil, fmt.Errorf("reading past counts of %d bytes: %w", len(b), err)
		}
		p.Position.Next = read.Next
	}
	return p, nil
}

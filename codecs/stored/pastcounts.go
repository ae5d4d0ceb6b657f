package stored

import (
	"bytes"
	"fmt"

	"deliverystat/internal/wire"
	"deliverystat/model"
)

func scopeStaysFields(s *model.ScopeStays, c *wire.Coder) {
	wire.Repeated(c, 1, &s.Statuses, model.StatusStays{}, statusStaysFields)
}

func statusStaysFields(s *model.StatusStays, c *wire.Coder) {
	c.Name(1, &s.Status)
	c.Int32(2, &s.Live)
	c.Int32(3, &s.Stuck)
	c.Int32(4, &s.Median)
	c.Int32(5, &s.P90)
}

func promiseCountsFields(p *model.PromiseCounts, c *wire.Coder) {
	c.Int32(1, &p.WithPromise)
	c.Int32(2, &p.Overdue)
	c.Int32(3, &p.AtRisk)
	c.Int32(4, &p.Closed)
	c.Int32(5, &p.OnTime)
	c.Int32(6, &p.Late)
	c.Int32(7, &p.Arrived)
}

// pastCountsFields describes a record, whose position is a text.
func pastCountsFields(p *model.PastCounts, position *string) func(*wire.Coder) {
	return func(c *wire.Coder) {
		c.Versioned()
		c.Text(2, &p.Position.TopicID)
		c.Text(3, position)
		c.Time(4, &p.EventTime)
		c.Int(5, (*int64)(&p.Staleness))
		c.Int(6, (*int64)(&p.Window))
		wire.Repeated(c, 7, &p.Scopes, model.ScopeCounts{}, scopeCountsFields)
		c.Text(8, &p.Complete)
		c.Int(9, &p.ClosedSince)
		c.Text(10, &p.Warnings)
		wire.Repeated(c, 11, &p.Stays, model.ScopeStays{}, scopeStaysFields)
		wire.Repeated(c, 12, &p.Promises, model.PromiseCounts{}, promiseCountsFields)
		c.Int(13, &p.EventsRead)
	}
}

// AppendPastCounts appends the bytes of p.
func AppendPastCounts(b []byte, p *model.PastCounts) []byte {
	position := p.Position.String()
	return wire.AppendFields(b, pastCountsFields(p, &position))
}

// ReadPastCounts reads the bytes of a record of the history.
func ReadPastCounts(b []byte) (*model.PastCounts, error) {
	p, position := &model.PastCounts{EventTime: model.None}, ""
	if err := wire.ReadFields(b, "past counts", pastCountsFields(p, &position)); err != nil {
		return nil, err
	}
	if position != "" {
		read, err := model.ParsePosition(position, 0)
		if err != nil {
			return nil, fmt.Errorf("reading past counts of %d bytes: %w", len(b), err)
		}
		p.Position.Next = read.Next
	}
	return p, nil
}

// PastCountsHave reports whether a valid record of the history has the counts of a scope; see [model.PastCounts.Scope].
// It decodes no counts, because a query for a small value asks this of most records.
func PastCountsHave(b []byte, scope string) bool {
	var p model.PastCounts
	mayList := bytes.Contains(b, []byte(scope))
	err := wire.ReadFields(b, "past counts", func(c *wire.Coder) {
		if c.Versioned(); mayList {
			wire.Repeated(c, 7, &p.Scopes, model.ScopeCounts{}, func(s *model.ScopeCounts, c *wire.Coder) { c.Text(1, &s.Scope) })
		}
		c.Text(8, &p.Complete)
	})
	_, known := p.Scope(scope)
	return err == nil && known
}

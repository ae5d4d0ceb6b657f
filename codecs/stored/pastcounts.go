package stored

import (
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

package stored

import (
	"google.golang.org/protobuf/encoding/protowire"

	"deliverystat/internal/wire"
	"deliverystat/model"
)

// The numbers below are those of deliverystat.proto.

// trafficFields codes the message Arrivals, which keeps the name under which it was first stored.
func trafficFields(a *model.Traffic, c *wire.Coder) {
	c.Int(1, &a.Hour)
	c.Int(2, &a.Events)
	c.Int(3, &a.Slots)
	c.Int(4, &a.Age)
	c.Ints(5, a.Unreadable[:])
	c.Int(6, &a.Deliveries)
	c.Ints(7, a.Gained[:])
	if c.Reading() || a.Hour == 0 {
		c.Int(8, &a.Last)
		c.Int(9, &a.Newest)
	}
	if c.Reading() || a.Hour != 0 { // Last shows that an hour has Late
		c.Int(20, &a.Last)
		c.Int(21, &a.Newest)
	}
	c.Int(10, &a.Published)
	c.Bool(11, &a.Scheduled)
	c.Text(12, &a.Problems[0])
	c.Text(13, &a.Problems[1])
	c.Int(14, &a.Repaired)
	c.Int(15, &a.UnreadableClosings)
	c.Text(16, &a.ClosingProblem)
	c.Ints(17, a.Waiting[:])
	c.Int(18, &a.Late)
	c.Int(19, &a.Live)
}

func stepFields(s *model.Step, c *wire.Coder) {
	c.Int(1, &s.From)
	c.Int(2, &s.To)
	c.Int(3, &s.Count)
	c.Ints(4, s.Gained[:])
}

func handoverFields(h *model.Handover, c *wire.Coder) {
	from, to, status := int64(h.From), int64(h.To), int64(h.Status)
	c.Int(1, &from)
	c.Int(2, &to)
	c.Int(3, &status)
	c.Int(4, &h.Count)
	if c.Reading() {
		h.From, h.To, h.Status = model.SourceMark(from), model.SourceMark(to), uint32(status)
	}
}

// lastEventsFields codes e as three fields, which begin at a number.
func lastEventsFields(c *wire.Coder, number protowire.Number, e *model.LastEvents) {
	c.Bool(number, &e.Sampled)
	c.Int(number+1, &e.Live)
	c.Differences(number+2, &e.Minutes)
}

func unknownStatusFields(n *model.UnknownStatus, c *wire.Coder) {
	c.Name(1, &n.Name)
	c.Int(2, &n.Live)
	c.Int(3, &n.Lasting)
}

func overruledStatusFields(s *model.OverruledStatus, c *wire.Coder) {
	c.Text(1, &s.Name)
	c.Int(2, &s.Events)
	c.Int(3, &s.At)
}

func pastFields(c *wire.Coder, topics *[]model.TopicLedger) {
	wire.Repeated(c, 3, topics, model.TopicLedger{}, func(t *model.TopicLedger, c *wire.Coder) {
		c.Text(1, &t.Source)
		wire.Repeated(c, 2, &t.Feed.Past, model.Traffic{}, trafficFields)
		wire.Repeated(c, 3, &t.Handovers.Counts, model.Handover{}, handoverFields)
		c.Int(4, &t.Handovers.Hours)
		c.Int(5, &t.Handovers.Newest)
	})
}

// AppendPasts adds the Source, Handovers and model.Feed.Past of topics to the bytes of a total row. Readers skip such
// a field, but refuse a table with another kind of key.
func AppendPasts(row []byte, topics []model.TopicLedger) []byte {
	return wire.AppendFields(row, func(c *wire.Coder) { pastFields(c, &topics) })
}

// ReadPasts reads what AppendPasts has added to a row.
func ReadPasts(row []byte) (topics []model.TopicLedger, err error) {
	err = wire.ReadFields(row, "counts row", func(c *wire.Coder) {
		c.Versioned()
		pastFields(c, &topics)
	})
	return topics, err
}

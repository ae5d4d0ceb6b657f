package proposal

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/model"
)

// The checks of this file look at the deliveries that a profile gives, whoever has written it. They go by the values of
// the other fields of their records.

// idFindings are the signs that the delivery ID does not name one delivery.
type idFindings struct {
	texts          []string
	severalParcels bool
}

// counted is a sample with a row for each counted event, and with the ID and the status that a profile has read.
type counted struct {
	*Sample
	id, status *field
	times      []time.Time // by row
	byTopic    []*topicIDs
}

// checkIDs decodes the sample. It finds the topics whose deliveries are counted twice, and the IDs with several parcels.
func (s *Sample) checkIDs(decoder *input.Decoder) (found idFindings) {
	c := s.countedBy(decoder)
	if len(c.rows) == 0 {
		return found
	}
	for _, topic := range c.byTopic {
		if text := c.parcelsIn(topic); text != "" {
			found.texts, found.severalParcels = append(found.texts, text), true
		}
	}
	found.texts = append(found.texts, c.unlinkedTopics()...)
	return found
}

// countedBy collects the fields of the records again, because the choice of the roles has merged and dropped some.
// The rows of a record with several events are left out, because nothing assigns them to those events.
func (s *Sample) countedBy(decoder *input.Decoder) *counted {
	c, events := &counted{Sample: &Sample{origin: s.origin}}, map[*samples.Record][]model.Event{}
	s.decodeWith(decoder, func(record *samples.Record, out *input.Decoded) bool {
		if out.Outcome == input.IsEvent && out.Event.Correction == nil {
			events[record] = append(events[record], out.Event)
		}
		return true
	})
	var byRow []*model.Event
	for i := range s.examined {
		its := events[&s.examined[i]]
		if len(its) != 1 {
			continue
		}
		c.Add(&s.examined[i])
		if len(c.rows) == len(byRow)+1 {
			byRow, c.times = append(byRow, &its[0]), append(c.times, time.Unix(0, its[0].OccurredAt))
		}
		c.rows = c.rows[:len(byRow)]
	}
	if len(byRow) == 0 {
		return c
	}
	c.recount()
	index := make(map[*row]*model.Event, len(byRow))
	for i, e := range byRow {
		index[&c.rows[i]] = e
	}
	l := decoder.Lifecycle()
	c.id = c.derive(func(one *row) string { return index[one].DeliveryID })
	c.status = c.derive(func(one *row) string { return l.Name(index[one].Status) })
	topics := map[string]*field{}
	for i := range c.rows {
		topics[c.rows[i].topic] = c.id
	}
	c.byTopic = c.withIDs(topics)
	return c
}

// pathOfID returns a field that has the delivery ID in all records of a topic, or nil.
func (c *counted) pathOfID(topic *topicIDs) *field {
	var all []candidate
	for _, f := range c.fields {
		if !slices.ContainsFunc(topic.rows, func(one *row) bool { return one.text(f) != one.text(c.id) }) {
			all = append(all, candidate{f, depth(f)})
		}
	}
	return c.guess(all, 0).field
}

// division returns the evidence that a field of a topic divides the values of by into parcels, and the number of those values.
func (c *counted) division(topic *topicIDs, by *field) (_ division, values int) {
	r := &roles{delivery: choice{field: by}, status: choice{field: c.status}, eventTimes: c.times, groups: map[string][]int{}}
	for i := range c.rows {
		if value := c.rows[i].text(by); value != "" && c.rows[i].topic == topic.name {
			r.groups[value] = append(r.groups[value], i)
		}
	}
	for _, rows := range r.groups {
		slices.SortStableFunc(rows, func(a, b int) int { return c.times[a].Compare(c.times[b]) })
	}
	d := r.findDivision(c.Sample)
	if d.by != nil {
		d.by = c.inValue(&topicIDs{rows: topic.rows, id: d.by})
	}
	return d, len(r.groups)
}

// parcelsIn returns the finding about the IDs that have several parcels in a topic, or "".
func (c *counted) parcelsIn(topic *topicIDs) string {
	d, ids := c.division(topic, c.id)
	if d.by == nil {
		return ""
	}
	return fmt.Sprintf("Of %d delivery IDs, %d can have several values of %s, each with its own steps. If those are parcels, %s",
		ids, d.split, d.by.path, c.adviceOnParcels(topic, d.by, c.pathOfID(topic)))
}

// adviceOnParcels says how to count the parcels of a topic. order may be nil.
func (c *counted) adviceOnParcels(topic *topicIDs, parcel, order *field) string {
	text := "the latest scan of any parcel would decide the status of its order. To count the parcels, "
	if len(c.byTopic) > 1 {
		text += "read topic " + topic.name + " alone, and "
	}
	text += "set delivery_id: " + scalar(parcel.path)
	if order != nil {
		text += ", with order_id: " + scalar(order.path)
	}
	return text
}

// unlinkedTopics returns a finding for each group of topics that shares no delivery ID with another group, although a field
// links their records.
func (c *counted) unlinkedTopics() (texts []string) {
	groups := groupsWithSharedIDs(c.byTopic)
	for i, group := range groups {
		for _, other := range groups[i+1:] {
			if l, found := c.bestLink(group, other); found {
				texts = append(texts, fmt.Sprintf("Topic %s shares no delivery ID with topic %s, although %s of %[2]s links their records. "+
					"So a delivery is counted twice. %[4]s", l.to.name, l.from.name, l.path, c.adviceOnLink(l, slices.Concat(group, other))))
			}
		}
	}
	return texts
}

// groupsWithSharedIDs divides topics into groups between which no delivery ID is shared.
func groupsWithSharedIDs(topics []*topicIDs) (groups [][]*topicIDs) {
	for _, topic := range topics {
		joined := []*topicIDs{topic}
		groups = slices.DeleteFunc(groups, func(group []*topicIDs) bool {
			shares := slices.ContainsFunc(group, func(other *topicIDs) bool { return other.shared(topic.values) > 0 })
			if shares {
				joined = append(group, joined...)
			}
			return shares
		})
		groups = append(groups, joined)
	}
	return groups
}

// bestLink returns a field of a topic in one group that has the IDs of a topic in the other, or else an ID that both have.
func (c *counted) bestLink(a, b []*topicIDs) (link, bool) {
	for _, find := range []func(from, to *topicIDs) (link, bool){c.findLink, c.findCommonID} {
		for _, one := range a {
			for _, other := range b {
				forth, hasForth := find(one, other)
				back, hasBack := find(other, one)
				// Of two topics that name each other, the one with more IDs has the parcels.
				if hasForth && (!hasBack || len(one.values) >= len(other.values)) {
					return forth, true
				} else if hasBack {
					return back, true
				}
			}
		}
	}
	return link{}, false
}

// findCommonID returns a field that identifies the deliveries of two topics as their IDs do, and mostly has the same values in both.
func (c *counted) findCommonID(from, to *topicIDs) (link, bool) {
	for _, f := range c.fields {
		if !mayLink(f) || !to.correspondsTo(f) || holdsTimes(f) {
			continue
		}
		byField := &topicIDs{values: to.valuesOf(f)}
		values := from.valuesOf(f)
		expected := cmp.Or(c.origin.share, 1) * float64(min(len(values), len(byField.values)))
		if shared := byField.shared(values); shared >= minEvidence && 2*float64(shared) > expected {
			return link{field: f, from: from, to: to, exact: from.correspondsTo(f)}, true
		}
	}
	return link{}, false
}

// adviceOnLink says how to count each delivery of some topics once.
func (c *counted) adviceOnLink(l link, topics []*topicIDs) string {
	if d, orders := c.division(l.from, l.field); d.by != nil {
		return fmt.Sprintf("Of %d values of %s, %d have several parcels, so with that ID %s",
			orders, l.path, d.split, c.adviceOnParcels(l.from, d.by, l.field))
	}
	lacking := map[string]bool{}
	for _, topic := range topics {
		lacksLink := slices.DeleteFunc(slices.Clone(topic.rows), func(one *row) bool { return one.text(l.field) != "" })
		hasItAsID := topic.shared(l.from.valuesOf(l.field)) > 0
		if !hasItAsID && !isFew(len(lacksLink), len(topic.rows)) {
			lacking[topic.name] = true
		}
	}
	if len(lacking) > 0 {
		return fmt.Sprintf("No field has the same ID in all records. Leave topic %s out, or have the producer send %s in each record of %s",
			l.to.name, l.path, strings.Join(slices.Sorted(maps.Keys(lacking)), " and "))
	}
	return fmt.Sprintf("Put %s first in the paths of delivery_id", scalar(l.path))
}

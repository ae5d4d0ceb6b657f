package input

import (
	"fmt"
	"slices"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/humanize"
	"deliverystat/model"
)

// A record of a file is keyed by its delivery ID before the demo puts it into the input. These
// headers preserve its original key and topic. Only a decoder from [Decoder.ForSamples] reads them.
const (
	HeaderSampleKey   = "deliverystat.sample.key"
	HeaderSampleTopic = "deliverystat.sample.topic"
)

// ForSamples returns a decoder like d for the records of a file. Their keys need not be the
// delivery ID, but supply it if the value has none and the profile gives no path for it.
func (d *Decoder) ForSamples() *Decoder {
	other := *d
	other.sampled, other.attributes = true, d.sampleAttributes
	return &other
}

// ReadsKey reports whether the profile of d has a path that starts with $key.
func (d *Decoder) ReadsKey() bool { return d.reads(jsonpath.Key) }

// ReadsTopic reports whether the profile of d has the path $topic.
func (d *Decoder) ReadsTopic() bool { return d.reads(jsonpath.Topic) }

func (d *Decoder) reads(root string) bool {
	return d.mapping.reads(root) || slices.ContainsFunc(d.attributes, func(rule mappingRule) bool {
		return slices.ContainsFunc(slices.Concat(rule.paths, rule.parts), func(p jsonpath.Path) bool { return p.Root() == root })
	})
}

// original returns the original key or topic of a sample from header, or else current.
func (s *scope) original(header, current string) string {
	if s.d.sampled {
		if value, ok := s.header(header); ok {
			return value
		}
	}
	return current
}

func (s *scope) useKeyAsID() {
	f := s.f
	if !f.deliveryID.Absent() || f.seen&changes != 0 || f.change != nil && f.change.inRow || f.mapping.rule("delivery_id") != nil || f.keyIsID(s.r.Key) {
		return
	}
	if key := s.inText(s.key(), nil); key.Kind == gjson.String {
		if f.deliveryID = key; s.d.usage != nil {
			s.d.usage.keyedIDs++
		}
	}
}

// Usage records which settings of a profile had an effect on a sample.
type Usage struct {
	mapping    *mapping
	attributes []mappingRule
	used       map[string]bool // fields, attributes, filters, "deleted", "removed", "truncated" and "events"
	keyedIDs   int
	deletes    int // that had no effect, because the profile does not set deleted
	nulls      changeevent.NullCheck
}

// Observed returns a decoder like d that records its usage. Only one goroutine may use it.
func (d *Decoder) Observed() (*Decoder, *Usage) {
	other := *d
	other.usage = &Usage{mapping: d.mapping, attributes: d.attributes, used: map[string]bool{}}
	return &other, other.usage
}

func (u *Usage) note(f *fields) {
	if u != nil && f.change != nil {
		u.nulls.Add(&f.change.Change)
	}
	if u == nil || u.mapping == nil {
		return
	}
	for i := range u.mapping.rules {
		if field := u.mapping.rules[i].field; !f.named(field).Absent() {
			u.used[field] = true
		}
	}
	u.used["deleted"] = u.used["deleted"] || f.deleted
	u.used[settingRemoved] = u.used[settingRemoved] || f.mark != nil || f.deleted
	u.used["events"] = u.used["events"] || f.inList
}

func (u *Usage) noteAttributes(values model.Attributes) {
	if u == nil {
		return
	}
	for v := range values.All() {
		u.used["attribute "+v.Name] = true
	}
}

func (u *Usage) noteFilter(filter *mappingFilter) {
	if u != nil {
		u.used["filter "+filter.path.String()] = true
	}
}

func (u *Usage) noteTruncation() {
	if u != nil {
		u.used["truncated"] = true
	}
}

// Notes returns a sentence for each setting that had no effect, and for IDs taken from keys.
func (u *Usage) Notes() (notes []string) {
	if u.keyedIDs > 0 {
		notes = append(notes, fmt.Sprintf("%d records have no delivery ID in their value, so their key was used. "+
			`For serve, confirm that in a profile, with "delivery_id: $key" under "event"`, u.keyedIDs))
	}
	if u.deletes > 0 {
		notes = append(notes, "the profile does not set deleted, so "+humanize.Count(u.deletes, "delete")+" had no effect: "+
			"set deleted: remove under event, or deleted: ignore if a delete does not end a delivery")
	}
	if advice := u.nulls.Advice(); advice != "" {
		notes = append(notes, advice)
	}
	for _, rule := range u.attributes {
		if !u.used["attribute "+rule.field] {
			notes = append(notes, fmt.Sprintf("attribute %s had no effect: no event has text or an integer at %s", rule.field, rule.describePaths()[0]))
		}
	}
	m := u.mapping
	if m == nil {
		return notes
	}
	for i := range m.rules {
		if rule := &m.rules[i]; !u.used[rule.field] && len(rule.paths)+len(rule.parts) > 0 {
			notes = append(notes, fmt.Sprintf("%s had no effect: no event has a value at %s", rule.field, m.paths(rule.field)[0]))
		}
	}
	for i := range m.filters {
		if filter := &m.filters[i]; !u.used["filter "+filter.path.String()] {
			notes = append(notes, fmt.Sprintf("check the filter on %s: no event has that field (a header needs $header, and an attribute of a CloudEvent $cloudevent)", filter.path))
		}
	}
	if m.events != nil && !u.used["events"] {
		notes = append(notes, fmt.Sprintf("events had no effect: no record has an array of events at %s", m.events))
	}
	if m.hasMarks() && !u.used[settingRemoved] {
		notes = append(notes, "removed had no effect: no record matches it")
	}
	if u.used["truncated"] {
		notes = append(notes, "a table was truncated, which names no delivery, so its rows are still counted: serve warns of that")
	} else if m.followsDeletes() && !u.used["deleted"] {
		notes = append(notes, "deleted had no effect: no record is a change event that deletes a delivery")
	}
	return notes
}

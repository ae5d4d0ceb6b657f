package index

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"deliverystat/internal/fold"
	"deliverystat/internal/intern"
	"deliverystat/model/attr"
)

// liveAttributes indexes the attributes of the live rows. They are no part of a row's group, because their
// combinations are nearly as many as the rows.
//
// A row has a slot for each of its own attributes. A column for each name would let producers that invent names
// multiply the memory of all rows.
type liveAttributes struct {
	names  *intern.Table[int32] // with their numbers of rows
	values *intern.Table[int32] // likewise; a key is the ID of the name as a varint, and then the text
	slots  [][]intern.ID        // of values, by position and row; each may end before the rows that have none
	key    []byte               // buffer for set
}

func newLiveAttributes() liveAttributes {
	return liveAttributes{names: intern.New[int32](), values: intern.New[int32]()}
}

func appendValueKey(b []byte, name intern.ID, text string) []byte {
	return append(binary.AppendUvarint(b, uint64(name)), text...)
}

// split returns the name and the text of a value.
func (t *liveAttributes) split(value intern.ID) (name intern.ID, text string) {
	key := t.values.Key(value)
	if key != "" && key[0] < 0x80 { // the usual varint of one byte
		return intern.ID(key[0]), key[1:]
	}
	id, size := binary.Uvarint([]byte(key[:min(len(key), binary.MaxVarintLen32)]))
	return intern.ID(id), key[size:]
}

func (t *liveAttributes) at(slot int, row uint32) intern.ID {
	if int(row) < len(t.slots[slot]) {
		return t.slots[slot][row]
	}
	return 0
}

// set replaces the attributes of a row.
func (t *liveAttributes) set(row uint32, values attr.Values) {
	slot := 0
	for v := range values.All() {
		if slot == len(t.slots) {
			t.slots = append(t.slots, nil)
		}
		if name, text := t.split(t.at(slot, row)); text != v.Text || t.names.Key(name) != v.Name {
			t.clear(slot, row)
			t.slots[slot] = setAt(t.slots[slot], row, t.add(&v))
		}
		slot++
	}
	for ; slot < len(t.slots); slot++ {
		t.clear(slot, row)
	}
}

func (t *liveAttributes) add(v *attr.Value) intern.ID {
	name := t.names.Add(v.Name)
	t.key = appendValueKey(t.key[:0], name, v.Text)
	value := t.values.AddBytes(t.key)
	*t.names.Value(name)++
	*t.values.Value(value)++
	return value
}

func (t *liveAttributes) clear(slot int, row uint32) {
	value := t.at(slot, row)
	if value == 0 {
		return
	}
	name, _ := t.split(value)
	release(t.names, name)
	release(t.values, value)
	t.slots[slot][row] = 0
}

func release(table *intern.Table[int32], id intern.ID) {
	if *table.Value(id)--; *table.Value(id) == 0 {
		table.Remove(id)
	}
}

// valueOf returns the value of one attribute of a row, or 0.
func (t *liveAttributes) valueOf(row uint32, name intern.ID) intern.ID {
	for slot := range t.slots {
		value := t.at(slot, row)
		if its, _ := t.split(value); its == name {
			return value
		}
	}
	return 0
}

// of returns the attributes of a row, without their stamps.
func (t *liveAttributes) of(row uint32) attr.Values {
	values := make([]attr.Value, 0, attr.Max)
	for slot := range t.slots {
		if value := t.at(slot, row); value != 0 {
			name, text := t.split(value)
			values = append(values, attr.Value{Name: t.names.Key(name), Text: text})
		}
	}
	return attr.Of(values...)
}

func (t *liveAttributes) has(row uint32, value intern.ID) bool {
	for slot := range t.slots {
		if t.at(slot, row) == value {
			return true
		}
	}
	return false
}

// valueSet has a bit for each value. It is nil if it is empty.
type valueSet []uint64

// valuesEndingIn returns the values of all attributes that a search finds.
func (t *liveAttributes) valuesEndingIn(p *fold.Pattern) (values valueSet) {
	for value := range t.values.All() {
		if _, text := t.split(value); fold.Ends(p, text) {
			if values == nil {
				values = make(valueSet, t.values.End()/64+1)
			}
			values[value/64] |= 1 << (value % 64)
		}
	}
	return values
}

// firstSlotWith returns the first slot in which a row has one of the values, or -1.
func (t *liveAttributes) firstSlotWith(row uint32, values valueSet) int {
	for slot := 0; values != nil && slot < len(t.slots); slot++ {
		if bitSet(values, int(t.at(slot, row))) {
			return slot
		}
	}
	return -1
}

// hasAny reports whether a row has one of the values.
func (t *liveAttributes) hasAny(row uint32, values valueSet) bool {
	return t.firstSlotWith(row, values) >= 0
}

// rowsWith yields each row that has one of the values, once.
func (t *liveAttributes) rowsWith(values valueSet, yield func(row uint32)) {
	for slot := 0; values != nil && slot < len(t.slots); slot++ {
		for row, value := range t.slots[slot] {
			if bitSet(values, int(value)) && t.firstSlotWith(uint32(row), values) == slot {
				yield(uint32(row))
			}
		}
	}
}

// attributeFilter selects rows by their attributes. The nil filter selects all. A filter is valid while the partition stays locked.
type attributeFilter struct {
	index   *liveAttributes
	with    []intern.ID // values
	without []intern.ID // names
	unknown bool        // no row has one of the values
}

// filter returns the filter for the rows that have all these texts, where "" stands for no value.
func (t *liveAttributes) filter(texts map[string]string) *attributeFilter {
	if len(texts) == 0 {
		return nil
	}
	f := &attributeFilter{index: t}
	for name, text := range texts {
		if text == "" {
			f.without = append(f.without, t.names.Find(name))
			continue
		}
		value := t.values.Find(string(appendValueKey(nil, t.names.Find(name), text)))
		f.with, f.unknown = append(f.with, value), f.unknown || value == 0
	}
	return f
}

// matchesNone reports whether a scan is known to be useless, as it is for a tracking number in all partitions but one.
func (f *attributeFilter) matchesNone() bool { return f != nil && f.unknown }

func (f *attributeFilter) matches(row uint32) bool { return f == nil || f.matchesAll(row) }

func (f *attributeFilter) matchesAll(row uint32) bool {
	lacksValue := func(value intern.ID) bool { return !f.index.has(row, value) }
	hasName := func(name intern.ID) bool { return f.index.valueOf(row, name) != 0 }
	return !f.unknown && !slices.ContainsFunc(f.with, lacksValue) && !slices.ContainsFunc(f.without, hasName)
}

// attributeGroups numbers the values of one attribute, in the order in which rows ask for them.
type attributeGroups struct {
	index   *liveAttributes
	name    intern.ID
	numbers []uint32 // by value; 0 is for the rows without a value
	last    uint32   // the greatest number
}

func (t *liveAttributes) groups(name string) *attributeGroups {
	return &attributeGroups{index: t, name: t.names.Find(name), numbers: make([]uint32, t.values.End())}
}

func (g *attributeGroups) of(row uint32) uint32 {
	value := g.index.valueOf(row, g.name)
	if value != 0 && g.numbers[value] == 0 {
		g.last++
		g.numbers[value] = g.last
	}
	return g.numbers[value]
}

// texts returns the text of each number.
func (g *attributeGroups) texts() []string {
	texts := make([]string, g.last+1)
	for value, number := range g.numbers {
		if number != 0 {
			_, texts[number] = g.index.split(intern.ID(value))
		}
	}
	return texts
}

// maxNames leaves room for several sources, and for renamed attributes.
const maxNames = 4 * attr.Max

// AttributeNames returns the attributes of the live deliveries in alphabetical order, or the most frequent maxNames.
func (l *Locked) AttributeNames() []string {
	return l.frequentNames(func(t *liveRows) *intern.Table[int32] { return t.attributes.names })
}

// ClosedAttributeNames is AttributeNames for the closed deliveries.
func (l *Locked) ClosedAttributeNames() []string {
	return l.frequentNames(func(t *liveRows) *intern.Table[int32] { return t.closed.names })
}

func (l *Locked) frequentNames(namesOf func(*liveRows) *intern.Table[int32]) []string {
	rows := map[string]int32{}
	for _, p := range l.partitions {
		names := namesOf(p.rows)
		for id := range names.All() {
			rows[names.Key(id)] += *names.Value(id)
		}
	}
	all := slices.SortedFunc(maps.Keys(rows), func(a, b string) int { return cmp.Or(cmp.Compare(rows[b], rows[a]), strings.Compare(a, b)) })
	all = all[:min(len(all), maxNames)]
	slices.Sort(all)
	return all
}

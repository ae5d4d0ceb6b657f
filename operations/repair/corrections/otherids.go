package corrections

import (
	"cmp"
	"fmt"
	"slices"
	"time"
	"unicode"

	"deliverystat/model"
)

// Unmatched is a delivery that only a file has, or only the table.
type Unmatched struct {
	ID     string
	Status model.Status
	At     int64 // of the row, or of the latest event
}

// Mismatch has the deliveries that the IDs of a file leave unmatched. If the file has its IDs in another form than the
// events, such as a UUID for its base64, both lists have the same deliveries. An outage fills both lists too, but with
// IDs that look alike, and with different times.
type Mismatch struct {
	Added  []Unmatched // only in the file
	Absent []Unmatched // only in the table
	Total  int         // of the table's deliveries, including Absent
}

// fewUnmatched is how many deliveries can be unmatched on each side without any suspicion.
const fewUnmatched = 10

func (m *Mismatch) pairs() int { return min(len(m.Added), len(m.Absent)) }

// IsMajority reports whether the file lacks most deliveries of the table, and has many others.
func (m *Mismatch) IsMajority() bool { return m.pairs() > fewUnmatched && 2*len(m.Absent) > m.Total }

// ShowsOtherIDs reports whether there is evidence that both lists have the same deliveries.
func (m *Mismatch) ShowsOtherIDs() bool {
	noneMatches := m.pairs() >= fewUnmatched/2 && len(m.Absent) == m.Total
	many := m.pairs() > fewUnmatched && 10*len(m.Absent) > m.Total
	if (noneMatches || m.IsMajority()) && !m.lookAlike() {
		return true
	}
	// A busy table has a delivery in nearly every second, so only finer times are evidence there.
	return (noneMatches || many) && (m.mostHaveTwins(time.Second) || m.mostHaveTwins(time.Millisecond))
}

// mostHaveTwins reports whether most deliveries have a twin, apart from those that chance explains.
func (m *Mismatch) mostHaveTwins(precision time.Duration) bool {
	twins := len(m.twins(0, precision))
	// Among many absent deliveries, a delivery that finds a twin by chance finds one at a slightly earlier time as well.
	if len(m.Absent) > 2*len(m.Added) {
		twins -= len(m.twins(-17*time.Second, precision))
	}
	return 2*twins > m.pairs()
}

// Overlaps reports whether the two lists are from the same period. Neither list may be empty.
func (m *Mismatch) Overlaps() bool {
	byTime := func(a, b Unmatched) int { return cmp.Compare(a.At, b.At) }
	first := slices.MinFunc(m.Absent, byTime).At
	last := slices.MaxFunc(m.Absent, byTime).At
	var within int
	for _, added := range m.Added {
		if first <= added.At && added.At <= last {
			within++
		}
	}
	return 2*within > m.pairs()
}

// String describes the mismatch with one ID from each side. Neither list may be empty.
func (m *Mismatch) String() string {
	example := [2]string{m.Added[0].ID, m.Absent[0].ID}
	if twins := slices.Concat(m.twins(0, time.Millisecond), m.twins(0, time.Second)); len(twins) > 0 {
		example = twins[0]
	}
	return fmt.Sprintf("the file lacks %d of %d deliveries, such as %q, and has %d others, such as %q, "+
		"so its IDs may not be those of the events", len(m.Absent), m.Total, example[1], len(m.Added), example[0])
}

// twins pairs the IDs of added and absent deliveries that have the same status and, to a precision, the same time.
// offset is added to the times of the added deliveries.
func (m *Mismatch) twins(offset, precision time.Duration) (pairs [][2]string) {
	type moment struct {
		status model.Status
		time   int64
	}
	waiting := map[moment][]string{}
	for _, absent := range m.Absent {
		at := moment{absent.Status, absent.At / int64(precision)}
		waiting[at] = append(waiting[at], absent.ID)
	}
	for _, added := range m.Added {
		for _, shift := range []int64{0, 1, -1} {
			at := moment{added.Status, (added.At+int64(offset))/int64(precision) + shift}
			if ids := waiting[at]; len(ids) > 0 {
				pairs = append(pairs, [2]string{added.ID, ids[0]})
				waiting[at] = ids[1:]
				break
			}
		}
	}
	return pairs
}

// lookAlike reports whether an added ID has the same kinds of characters as an absent ID.
func (m *Mismatch) lookAlike() bool {
	kinds := map[string]bool{}
	for _, absent := range m.Absent {
		kinds[characterKinds(absent.ID)] = true
	}
	return slices.ContainsFunc(m.Added, func(added Unmatched) bool { return kinds[characterKinds(added.ID)] })
}

// characterKinds returns one character for each kind that id has. For example, "PX-204" gives "-0A".
func characterKinds(id string) string {
	kinds := []rune(id)
	for i, r := range kinds {
		switch {
		case unicode.IsDigit(r):
			kinds[i] = '0'
		case unicode.IsUpper(r):
			kinds[i] = 'A'
		case unicode.IsLetter(r):
			kinds[i] = 'a'
		}
	}
	slices.Sort(kinds)
	return string(slices.Compact(kinds))
}

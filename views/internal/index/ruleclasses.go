package index

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"deliverystat/model"
)

// ruleClasses joins the groups of a partition that no rule tells apart. Rules name a few values, while the groups grow
// with the stores. The classes ignore Limits.AtRisk, which has classes of its own.
type ruleClasses struct {
	limits   *model.Limits
	statuses int

	all     []ruleClass
	ofGroup []uint32 // indexes all; nil if no rule names a value

	named   [model.NumDimensions]map[string]int32 // numbers the case-folded values that rules name, from 1
	ofNamed map[[model.NumDimensions]int32]uint32 // the class of each combination of those numbers
}

// ruleClass has the rules that apply to a group.
type ruleClass struct {
	threshold, silence []time.Duration // by status; 0: none
	calendar           int             // indexes Limits.Calendars; -1: all days count
}

// classCache keeps the classes until the rules change. It compares the rules by value, because the desk builds new
// Limits after each claim.
type classCache struct {
	mu      sync.Mutex // queries hold only the read lock of the partition
	classes *ruleClasses
}

// get returns the classes of limits, which may be nil. The result is valid while the partition stays locked.
func (c *classCache) get(rows *liveRows, limits *model.Limits) *ruleClasses {
	if limits == nil {
		return newRuleClasses(rows, &model.Limits{})
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.classes == nil || !sameClasses(c.classes.limits, limits) {
		c.classes = newRuleClasses(rows, cloneRules(limits))
	}
	return c.classes
}

// addGroup classifies a new group, which may have the number of a removed one. It requires the partition's write lock.
func (c *classCache) addGroup(group uint32, values *dimensions) {
	if c.classes != nil && c.classes.ofGroup != nil {
		c.classes.ofGroup = setAt(c.classes.ofGroup, group, c.classes.classify(values))
	}
}

// cloneRules copies what sameClasses compares, so that a caller who reuses its Limits gets no outdated classes.
func cloneRules(limits *model.Limits) *model.Limits {
	if limits == nil {
		return nil
	}
	clone := &model.Limits{Status: maps.Clone(limits.Status), Where: slices.Clone(limits.Where), Silence: cloneRules(limits.Silence)}
	for _, c := range limits.Calendars {
		if c.Where != nil {
			c.Where = new(*c.Where)
		}
		clone.Calendars = append(clone.Calendars, c)
	}
	return clone
}

func sameClasses(a, b *model.Limits) bool {
	sameScope := func(x, y model.ValueCalendar) bool {
		if x.Where == nil || y.Where == nil {
			return x.Where == y.Where
		}
		return *x.Where == *y.Where
	}
	return sameThresholds(a, b) && sameThresholds(a.Silence, b.Silence) &&
		slices.EqualFunc(a.Calendars, b.Calendars, sameScope)
}

func sameThresholds(a, b *model.Limits) bool {
	if a == nil || b == nil {
		return a == b
	}
	return maps.Equal(a.Status, b.Status) && slices.Equal(a.Where, b.Where)
}

func newRuleClasses(rows *liveRows, limits *model.Limits) *ruleClasses {
	c := &ruleClasses{limits: limits, statuses: len(rows.spans)}
	named := namedValues(limits)
	if len(named) == 0 {
		c.add(&dimensions{})
		return c
	}
	for i, v := range named {
		if c.named[v.Dimension] == nil {
			c.named[v.Dimension] = map[string]int32{}
		}
		c.named[v.Dimension][string(appendFolded(nil, v.Value))] = int32(i + 1)
	}
	c.ofNamed = map[[model.NumDimensions]int32]uint32{}
	c.ofGroup = make([]uint32, rows.groups.End())
	for g := range c.ofGroup {
		c.ofGroup[g] = c.classify(new(rows.values(uint32(g))))
	}
	return c
}

func namedValues(limits *model.Limits) []model.DimensionValue {
	thresholds := limits.Where
	if limits.Silence != nil {
		thresholds = slices.Concat(thresholds, limits.Silence.Where)
	}
	var named []model.DimensionValue
	for _, t := range thresholds {
		named = append(named, model.DimensionValue{Dimension: t.Dimension, Value: t.Value})
	}
	for _, c := range limits.Calendars {
		if c.Where != nil {
			named = append(named, *c.Where)
		}
	}
	return named
}

// of returns the class of a group.
func (c *ruleClasses) of(group uint32) *ruleClass {
	if c.ofGroup == nil {
		return &c.all[0]
	}
	return &c.all[c.ofGroup[group]]
}

// classify returns the number of the class of these values. It searches the rules once for each combination of named values.
func (c *ruleClasses) classify(values *dimensions) uint32 {
	var key [model.NumDimensions]int32
	var buffer [64]byte
	for dimension, numbers := range &c.named {
		if numbers != nil {
			key[dimension] = numbers[string(appendFolded(buffer[:0], values[dimension]))]
		}
	}
	class, known := c.ofNamed[key]
	if !known {
		class = c.add(values)
		c.ofNamed[key] = class
	}
	return class
}

// add evaluates the rules for these values, and returns the number of the class with that result.
func (c *ruleClasses) add(values *dimensions) uint32 {
	class := ruleClass{make([]time.Duration, c.statuses), make([]time.Duration, c.statuses), -1}
	for i := range c.statuses {
		class.threshold[i] = c.limits.Of(model.Status(i), values)
		class.silence[i] = c.limits.Silence.Of(model.Status(i), values)
	}
	for i, calendar := range c.limits.Calendars {
		if where := calendar.Where; where == nil || strings.EqualFold(values[where.Dimension], where.Value) {
			class.calendar = i
		}
	}
	if i := slices.IndexFunc(c.all, class.equal); i >= 0 {
		return uint32(i)
	}
	c.all = append(c.all, class)
	return uint32(len(c.all) - 1)
}

func (c *ruleClass) equal(other ruleClass) bool {
	return c.calendar == other.calendar &&
		slices.Equal(c.threshold, other.threshold) && slices.Equal(c.silence, other.silence)
}

// appendFolded appends a form that two texts share exactly if strings.EqualFold holds for them. Lower case is no such
// form: it would join İ with i, and keep ς apart from σ.
func appendFolded(to []byte, text string) []byte {
	for _, r := range text {
		least := r
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			least = min(least, other)
		}
		to = utf8.AppendRune(to, least)
	}
	return to
}

package proposal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The attributes that describe the person who has a delivery.
const (
	attributeCourier      = "courier"
	attributeCourierPhone = "courier_phone"
)

var (
	riderWord  = regexp.MustCompile(`_rider`)
	driverWord = regexp.MustCompile(`_driver`)
	// driverIdentity matches the words of a driver's name or ID, but not those of a tip or a license.
	driverIdentity = regexp.MustCompile(`_drivers?_?((info|details|profile|user)_)?((full|display|first|last|user|nick)_?)?` +
		`(name|id|uuid|code|no|number|ref|key)_$`)
	// driverHolder matches the name of an object whose member driver is a person, and no amount or note for that person.
	driverHolder = regexp.MustCompile(`_(vehicle|car|cab|taxi|van|truck|trip|ride|assignment)_$`)
)

// couriers are the fields that may describe the courier. A rider is the courier of a food delivery, but the passenger of
// a ride, which also has a driver.
type couriers struct {
	fields     []*field // without those of a passenger
	named      []*field // the best of them for the courier's name or ID
	passengers []*field // the best for the name or ID of a rider who has a driver
}

// findCouriers tells the courier from a passenger among fields.
func (r *roles) findCouriers(s *Sample, fields []*field) couriers {
	rule := courierRule()
	others := slices.DeleteFunc(slices.Clone(fields), isOfRider)
	riders := rule.choose(slices.DeleteFunc(slices.Clone(fields), func(f *field) bool { return !isOfRider(f) }))
	if len(riders) == 0 {
		return couriers{fields: fields, named: rule.choose(fields)}
	}
	isNoPerson := func(f *field) bool { return isOfDriver(f) && !namesDriver(f, riders[0]) }
	drivers := slices.DeleteFunc(slices.Clone(s.fields), func(f *field) bool { return !isOfDriver(f) || isNoPerson(f) || f.previous })
	if !r.occurTogether(s, riders, drivers) { // some deliveries go by bicycle, and others by van
		return couriers{fields: fields, named: rule.choose(slices.DeleteFunc(slices.Clone(fields), isNoPerson))}
	}
	found := couriers{fields: others, named: rule.choose(slices.DeleteFunc(slices.Clone(others), isNoPerson)), passengers: riders}
	if i := slices.IndexFunc(others, func(f *field) bool { return f.isOneOf(drivers...) }); len(found.named) == 0 && i >= 0 {
		found.named = others[i : i+1]
	}
	return found
}

func courierRule() *attributeRule {
	rules := vocabulary().attributes
	return &rules[slices.IndexFunc(rules, func(rule attributeRule) bool { return rule.name == attributeCourier })]
}

func isOfRider(f *field) bool { return riderWord.MatchString(f.words()) }

func isOfDriver(f *field) bool { return driverWord.MatchString(words(f.path)) && !isOfRider(f) }

// namesDriver reports whether f is the name or the ID of a driver. A field that is only called driver must stand in the
// same object as the rider, at the top, or in an object such as vehicle, unlike tip.driver. So must one such as
// assigned_driver, which also needs texts.
func namesDriver(f, rider *field) bool {
	if driverIdentity.MatchString(words(f.path)) {
		return true
	}
	if !strings.HasSuffix(f.name, "_driver_") || !f.onlyTextsAndNumbers() || isFractional(f) {
		return false
	}
	owner := parentPath(rider)
	if !riderWord.MatchString(rider.name) {
		owner = parentOf(owner)
	}
	isBeside := parentPath(f) == owner || parentPath(f) == "" || driverHolder.MatchString(f.parent)
	isPerson := best(courierRule().hints, f.words()) > 0 // not note_for_driver
	return isBeside && isPerson && (f.name == "_driver_" || f.numbers == 0)
}

// occurTogether reports whether some delivery has one of the fields a, and one of the fields b.
func (r *roles) occurTogether(s *Sample, a, b []*field) bool {
	has := func(rows []int, fields []*field) bool {
		return slices.ContainsFunc(rows, func(i int) bool { return s.rows[i].firstText(fields) != "" })
	}
	for _, rows := range r.groups {
		if has(rows, a) && has(rows, b) {
			return true
		}
	}
	return false
}

// repeatsCourier reports whether the event after one with a courier clearly more often has that courier again than none.
// Only then does a null mean that the courier was withdrawn, because some serializers write null for every unset field.
// An event with a terminal status never clears, so its null is harmless.
func (r *roles) repeatsCourier(s *Sample, courier []*field, statuses []*status) bool {
	isTerminal := map[string]bool{}
	for _, one := range statuses {
		isTerminal[spellingOf(one.sent)] = one.terminal
	}
	repeated, lacking := 0, 0
	for _, rows := range r.groups {
		for n, i := range rows[1:] {
			before, one := &s.rows[rows[n]], &s.rows[i]
			isSameStep := one.text(r.status.field) == before.text(r.status.field) // such as a duplicate
			switch was, is := before.firstText(courier), one.firstText(courier); {
			case was == "":
			case is == "" && !one.sparse && !isTerminal[spellingOf(one.text(r.sent))]:
				lacking++
			case is == was && !isSameStep:
				repeated++
			}
		}
	}
	return 2*repeated > 3*lacking
}

// lostCourier returns a question if the records that f ignores give a delivery another courier, or "".
func (s *Sample) lostCourier(r *roles, f *filter) string {
	courier, changes := s.ignoredCourier(r, f)
	if courier == nil {
		return ""
	}
	advice := "Should the attribute follow those records?"
	lacksStatus := func(i int) bool { return s.rows[i].text(r.status.field) == "" }
	if f.field == r.status.field || slices.ContainsFunc(changes, lacksStatus) {
		advice = "Can the producer send the delivery's current status in those records?"
	}
	return fmt.Sprintf("%s are ignored, but carry a new courier in %s, which the attribute courier then misses. "+
		"%s If so, remove them from the filter.", s.recordsByKind(f.field, changes), courier.path, advice)
}

// courierAtStake returns a warning, with a trailing space, if a filter for the kinds of f would lose a courier.
// Otherwise it returns "".
func (s *Sample) courierAtStake(r *roles, f *field, kinds []string) string {
	courier, changes := s.ignoredCourier(r, &filter{field: f, except: true, listed: kinds})
	if courier == nil {
		return ""
	}
	return fmt.Sprintf("%s carry a new courier in %s, which the attribute courier misses if they are ignored. ",
		s.recordsByKind(f, changes), courier.path)
}

// ignoredCourier returns the field in which records that f ignores name a new courier, or nil, and those rows.
func (s *Sample) ignoredCourier(r *roles, f *filter) (*field, []int) {
	if best(vocabulary().kind, f.name) == 0 && f.score(vocabulary().table) > 0 { // the IDs of another table mean nothing
		return nil, nil
	}
	current := slices.DeleteFunc(slices.Clone(s.fields), func(c *field) bool {
		return c.outer || c.previous || !c.onlyTextsAndNumbers()
	})
	found := r.findCouriers(s, current)
	// An event of its own kind may have the courier under a weaker name, such as new_driver_id beside driver.name.
	weaker := slices.DeleteFunc(slices.Clone(found.fields), func(c *field) bool { return best(courierRule().hints, c.words()) <= 0 })
	for _, courier := range slices.Concat(found.named, weaker) {
		if changes := s.ignoredChanges(r, f, courier); len(changes) > 0 {
			return courier, changes
		}
	}
	return nil, nil
}

// ignoredChanges returns the rows that f ignores, and in which the courier has a new value. The first row of a delivery
// is left out, because the sample may begin with a ping that only repeats the courier.
func (s *Sample) ignoredChanges(r *roles, f *filter, courier *field) []int {
	changes, _ := s.news(r, courier, f.ignores)
	isFirst := map[int]bool{}
	for _, rows := range r.groups {
		isFirst[rows[0]] = true
	}
	return slices.DeleteFunc(changes, func(i int) bool { return isFirst[i] })
}

// recordsByKind names rows by their values of f, as the subject of a sentence.
func (s *Sample) recordsByKind(f *field, rows []int) string {
	var kinds []string
	for _, i := range rows {
		kinds = append(kinds, cmp.Or(s.rows[i].text(f), "null"))
	}
	slices.Sort(kinds)
	return fmt.Sprintf("Records whose %s is %.120s", f.path, strings.Join(slices.Compact(kinds), " or "))
}

package proposal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"deliverystat/model"
)

// exactName is the lowest score of a name that means a dimension by itself, as city does.
const exactName = 0.9

// findDimensions chooses the fields for order_id, store_id, region and service by their names. A field qualifies if its
// value changes in at most half of the deliveries that have several events, or if the field has the dimension's own
// name. A constant is no dimension. A compound name such as deliveryRegion is used only if no exact name fits.
// A path in the user's profile (--profile) overrides the choice. The fields in used already have another role.
//
// findDimensions also lists in r.unmapped the remaining fields that could be dimensions.
func (r *roles) findDimensions(s *Sample, used []*field) {
	n := vocabulary()
	kept := func(f *field) bool {
		changed, of := r.changes(s, f, nil)
		return 2*changed <= of
	}
	for i, hints := range [][]hint{n.order, n.store, n.region, n.service} {
		r.dimensions[i] = s.pick(s.named(hints, used, func(f *field) bool {
			hasOwnName := isNative(f, model.Dimension(i).String())
			inNativeEvent := hasOwnName && isNative(r.delivery.field, keyID) // no other field may take its place
			if model.Dimension(i) != model.OrderID && !inNativeEvent && r.isConstant(s, f) {
				return false
			}
			isPerson := f.name == "_courier_" && len(f.values) > maxCarriers
			isNamed := f.score(hints) >= exactName && !f.previous // however deeply it is nested
			return isNamed && (hasOwnName || kept(f) && !isPerson)
		}), 0)
		if r.dimensions[i].field == nil {
			r.dimensions[i] = s.pick(s.named(hints, used, func(f *field) bool {
				return f.score(hints) == compoundName && r.groupsDeliveries(s, f) && kept(f)
			}), 0)
		}
		if key := model.Dimension(i).String(); s.given.has(key) && !slices.Contains(s.givenFields(key), r.dimensions[i].field) {
			r.dimensions[i] = choice{field: cmp.Or(s.givenFields(key)...), given: true}
		}
		used = append(used, r.dimensions[i].field)
	}
	for _, c := range r.dimensions {
		used = append(used, c.others...)
	}
	for _, f := range s.fields {
		canBeDimension := !f.inList && !f.outer && !f.previous
		if slices.Contains(used, f) || !canBeDimension || !f.onlyTextsAndNumbers() {
			continue
		}
		named := dimensionScore(f) > 0 && !isFractional(f)
		isCategory := r.groupsDeliveries(s, f) && (len(f.values) <= fewValues || nameSuffix.MatchString(f.name)) && kept(f)
		if named || isCategory {
			r.unmapped = append(r.unmapped, f)
		}
	}
}

// dimensionScore returns how strongly the name of f suggests any dimension.
func dimensionScore(f *field) float64 {
	n := vocabulary()
	return max(f.score(n.store), f.score(n.region), f.score(n.service))
}

// groupsDeliveries reports whether f has several values, which several deliveries share, and is neither a
// measurement nor a time.
func (r *roles) groupsDeliveries(s *Sample, f *field) bool {
	if len(f.values) < 2 || 2*len(f.values) > len(r.groups) || isFractional(f) {
		return false
	}
	return s.readingOf(r, f) == nil && !timeOfDay.MatchString(f.order[0])
}

// isConstant reports whether f has one value, which most deliveries have. Counts by f would only repeat the total.
// A field that only some deliveries have, such as service: express, divides the deliveries even with one value.
func (r *roles) isConstant(s *Sample, f *field) bool {
	if len(f.values) != 1 || len(r.groups) < 2 {
		return false
	}
	having := 0
	for _, rows := range r.groups {
		if slices.ContainsFunc(rows, func(i int) bool { return s.rows[i].text(f) != "" }) {
			having++
		}
	}
	return 2*having > len(r.groups) // the sample lacks the first event of many deliveries
}

// maxCarriers is the most values that a field named courier may have as a dimension. With more values, the field
// probably names persons rather than companies.
const maxCarriers = 20

// isNative reports whether f is a top-level field of the event with this name, as in deliverystat's own event format.
// The spelling may differ: storeId matches store_id.
func isNative(f *field, name string) bool {
	return f.name == "_"+name+"_" && !f.outer && !strings.Contains(f.path, ".")
}

// dimensions writes the paths of the dimensions.
func (w *writer) dimensions() {
	for i, c := range w.roles.dimensions {
		key := model.Dimension(i).String()
		w.keep(key, func() {
			if c.field != nil && !(w.native && isNative(c.field, key)) {
				changed, _ := w.roles.changes(w.sample, c.field, nil)
				w.field(key, c, fmt.Sprintf("Changes in %d deliveries: %s", changed, count(len(c.values))), "")
			}
		})
	}
}

// unmapped writes a comment that lists up to ten fields which the user could also map as a dimension.
func (w *writer) unmapped() {
	var all []string
	for _, f := range w.roles.unmapped[:min(len(w.roles.unmapped), 10)] {
		all = append(all, fmt.Sprintf("%s (%s)", w.path(f.path), count(len(f.values))))
	}
	if len(all) > 0 {
		w.line("  # Not mapped: %s. To count by one, map it as store_id, region or service, and name it in dimension_labels.", oneLine(strings.Join(all, ", ")))
	}
}

var nameSuffix = regexp.MustCompile(`_?(id|uuid|no|number|code|name|slug|번호|코드|명)_$`)

// dimensionLabels labels each dimension whose field has another name, so that a warehouse is not shown as a store. A
// given label stays, unless it is the proposed label of another field.
func (w *writer) dimensionLabels() {
	const key = "dimension_labels"
	s, header := w.sample, key+":\n"
	w.written = append(w.written, key)
	given := parseSection(s.given.top.text(key))
	for i, c := range w.roles.dimensions {
		dimension, labels := model.Dimension(i).String(), ""
		if c.field != nil && model.Dimension(i) != model.OrderID && !w.isDeclined(dimension) {
			labels = labelsOf(c.field, dimension)
		}
		isItsField := func(f *field) bool { return dimensionScore(f) > 0 && labelsOf(f, dimension) == given.text(dimension) }
		switch {
		case !given.sets(dimension) || given.text(dimension) == labels:
		case slices.ContainsFunc(s.fields, isItsField):
			w.askLast(droppedQuestion("label "+given.entry(dimension), "it names another field"))
		default:
			labels = given.text(dimension)
		}
		if labels != "" {
			w.line("%s  %s: %s", header, dimension, labels)
			header = ""
		}
	}
}

// labelsOf returns the labels for a dimension that f holds as YAML, or "" if f is named after the dimension.
func labelsOf(f *field, dimension string) string {
	korean := map[string]string{
		"warehouse": "창고", "depot": "영업소", "hub": "허브", "restaurant": "음식점", "merchant": "판매자", "seller": "판매자", "branch": "지점",
		"country": "국가", "city": "도시", "zone": "구역", "carrier": "배송사", "courier": "배송사",
	}
	name := f.name
	if vocabulary().generic.MatchString(name) {
		name = f.parent
	}
	name = strings.ReplaceAll(strings.Trim(nameSuffix.ReplaceAllString(name, ""), "_"), "_", " ")
	switch {
	case name == "" || name == strings.TrimSuffix(dimension, "_id"):
		return ""
	case name[0] > 'z':
		return "{ko: " + scalar(name) + "}"
	}
	labels := "en: " + scalar(strings.ToUpper(name[:1])+name[1:])
	if korean[name] != "" {
		labels += ", ko: " + korean[name]
	}
	return "{" + labels + "}"
}

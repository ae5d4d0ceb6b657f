package proposal

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// keyAttributes is the top-level key for the values that the board shows with a delivery, but does not count by.
const keyAttributes = "attributes"

// attributeRule finds the field for an entry of attributes. Its hints match the names of a field and of its parent.
type attributeRule struct {
	name   string
	hints  []hint
	inDemo bool // the demo shows the attribute without being asked
}

func newAttributeRules() []attributeRule {
	const courier = `_(courier|driver|rider|dasher|delivery_(agent|person)|기사|라이더|배달원)_?`
	const name, id = `((full_|display_)?name|명|이름)_$`, `(id|uuid|code)_$`
	return []attributeRule{
		{attributeCourier, hints(`_(to|for|from|by|has|is|with)_`, 0.0, courier+name, 3.0, courier+`$`, 2.0, courier+id, 1.0), true},
		{"reason", hints(
			`(_reason|사유)_$|_(reason|failure|exception)_(text|description|message|name)_$`, 2.0, `_(reason|failure|exception)_code_$`, 1.0,
		), true},
		{"tracking_number", hints(`_(tracking|waybill|awb|운송장|송장)_?(number|num|no|code|id|번호)_$|_(waybill|awb)_$`, 1.0), true},
		{attributeCourierPhone, hints(courier+`(phone|mobile)_((number|no)_)?$`, 1.0), false},
		{"vehicle", hints(`_(vehicle|truck)_((id|no|number|plate)_)?$|_licen[cs]e_plate_$`, 1.0), false},
		{"route", hints(`_(route|tour)_((id|no|number|code|name)_)?$`, 1.0), false},
		{"customer", hints(`_(customer|recipient)_`+name, 2.0, `_(customer|recipient)_`+id, 1.0), false},
	}
}

var (
	contactName = regexp.MustCompile(`phone|mobile|mail|address|contact|전화|연락처|주소`)
	// contactValue matches an e-mail address, and a phone number with a country code or in groups.
	contactValue = regexp.MustCompile(`\S@\S|\+\d[\d ().-]{7}|(^|\s)\(?(0\d{1,4}|\d{3})[ )./-]+\d{3,4}[ .-]?\d{3,4}($|[^\d-])`)
	// nationalNumber matches a phone number without separators. A tracking number can look the same.
	nationalNumber = regexp.MustCompile(`^0[1-9]\d{7,10}$`)
)

// mayHoldContacts reports whether the name or a value of f suggests a phone number, an e-mail address or an address.
func (a *attributeRule) mayHoldContacts(f *field) bool {
	return contactName.MatchString(words(f.path)) || slices.ContainsFunc(f.order, contactValue.MatchString) ||
		a.name != "tracking_number" && slices.ContainsFunc(f.order, nationalNumber.MatchString)
}

// choose returns the fields with the best names. Several are alternatives, such as cancel_reason and failure_reason.
func (a *attributeRule) choose(free []*field) (chosen []*field) {
	top := 0.0
	for _, f := range free {
		if score := best(a.hints, f.words()); score > top {
			top, chosen = score, []*field{f}
		} else if score == top && top > 0 && len(chosen) < maxAlternatives {
			chosen = append(chosen, f)
		}
	}
	return chosen
}

// offerAttributes writes attributes as comments, because their values can be personal data, and reach the archive. For
// the same reason, the comments have no examples.
func (w *writer) offerAttributes() {
	if !w.roles.found() || w.sample.given.top.sets(keyAttributes) {
		return
	}
	heading := "# To see these fields with each delivery, uncomment them. Their values are stored, and may be personal data.\n" +
		"# " + keyAttributes + ":\n"
	free := w.freeFields()
	found := w.roles.findCouriers(w.sample, free)
	if len(found.passengers) > 0 {
		w.line("# %s is not offered as the courier, because a rider beside a driver is usually the passenger.", oneLine(w.pathsOf(found.passengers)))
	}
	clears := w.roles.repeatsCourier(w.sample, found.named, w.all)
	if clears {
		w.line("# The events repeat the courier, so a null means that the delivery has none (null_clears).")
	}
	for _, rule := range vocabulary().attributes {
		fields := rule.choose(free)
		switch rule.name {
		case attributeCourier:
			fields = found.named
		case attributeCourierPhone:
			fields = rule.choose(found.fields)
		}
		if len(fields) == 0 {
			continue
		}
		entry := rule.name + ": " + w.pathsOf(fields)
		if rule.name == attributeCourier && clears {
			entry = rule.name + ": {path: " + w.pathsOf(fields) + ", null_clears: true}"
		}
		w.line("%s#   %s", heading, oneLine(entry))
		heading = ""
		if rule.inDemo && !slices.ContainsFunc(fields, rule.mayHoldContacts) {
			w.demoAttributes = append(w.demoAttributes, entry)
		}
	}
}

func (w *writer) pathsOf(fields []*field) string {
	var paths []string
	for _, f := range fields {
		paths = append(paths, f.path)
	}
	return w.paths(paths...)
}

// freeFields returns the fields of the events that are neither the ID nor the status nor a dimension.
func (w *writer) freeFields() []*field {
	s, r := w.sample, w.roles
	used := slices.Concat(s.copiesOf(r.delivery.field), s.givenFields(keyID), []*field{r.idPart, r.status.field})
	for i, c := range r.dimensions {
		if !w.isDeclined(model.Dimension(i).String()) {
			used = append(used, c.field)
		}
	}
	return slices.DeleteFunc(slices.Clone(s.fields), func(f *field) bool {
		isRead := f.isOneOf(used...) || strings.HasPrefix(f.path, "deliverystat_")
		isUnreachable := s.isInElement(f) && w.list == "" // a vendor's profile does not split the list
		isElsewhere := f.outer || f.previous || isUnreachable
		return isRead || isElsewhere || f.filled() == 0 || !f.onlyTextsAndNumbers()
	})
}

// EnableAttributes adds the offered courier, reason and tracking number to the profile. That is for the demo, which
// keeps nothing after it ends.
func (p *Proposal) EnableAttributes() error {
	if len(p.demoAttributes) == 0 || p.InDoubt {
		return nil
	}
	entry := keyAttributes + ": {" + strings.Join(p.demoAttributes, ", ") + "}"
	profile, err := input.ParseProfile([]byte(p.YAML + entry))
	if err != nil {
		return fmt.Errorf("adding attributes to the proposed profile: %w", err)
	}
	p.YAML += entry + "\n"
	p.Profile, p.Native = profile, false
	p.Assumed = append(p.Assumed, oneLine(entry)+" (only in the demo; a saved profile has them as comments)")
	return nil
}

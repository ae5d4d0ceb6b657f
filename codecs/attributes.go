package codecs

import (
	"fmt"
	"maps"
	"slices"

	"deliverystat/model"
	"deliverystat/model/attr"
)

// NewNamedAttributes returns the attributes of an event, without the empty values. It fails for attributes that
// the service would trim or drop.
func NewNamedAttributes(values map[string]string) (model.Attributes, error) {
	if len(values) > attr.Max {
		return "", fmt.Errorf("%d attributes exceed the limit of %d", len(values), attr.Max)
	}
	var all []attr.Value
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch text := values[name]; {
		case !attr.ValidName(name):
			return "", fmt.Errorf("attribute name %q is not %s", name, attr.NameRule)
		case len(text) > model.MaxText || !model.IsPrintable(text):
			return "", fmt.Errorf("attribute %s is not at most %d bytes of UTF-8 without control characters", name, model.MaxText)
		case text != "":
			all = append(all, attr.Value{Name: name, Text: text})
		}
	}
	return attr.Of(all...), nil
}

// ClearNamedAttributes returns attributes with which an event also clears the values of some names, as when a delivery
// loses its courier. A name that attributes has is cleared too.
func ClearNamedAttributes(attributes model.Attributes, names ...string) (model.Attributes, error) {
	texts := map[string]string{}
	for v := range attr.Stored(attributes) {
		texts[v.Name] = v.Text
	}
	for _, name := range names {
		texts[name] = ""
	}
	if _, err := NewNamedAttributes(texts); err != nil {
		return "", err
	}
	var all []attr.Value
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		all = append(all, attr.Value{Name: name, Text: texts[name]})
	}
	return attr.Of(all...), nil
}

package input

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"deliverystat/model"
)

// The settings in this file change only what people see. They are in no hash and no checkpoint row.

// dimensionLabels holds the display names of each dimension by language.
type dimensionLabels [model.NumDimensions]map[string]string

// maxDeliveryURL limits the template, in bytes.
const maxDeliveryURL = 2000

// DimensionLabels returns the display names by dimension and language, or nil if the profile has none.
func (p *Profile) DimensionLabels() map[string]map[string]string {
	if p.dimensionLabels == nil {
		return nil
	}
	all := map[string]map[string]string{}
	for a, labels := range p.dimensionLabels {
		if len(labels) > 0 {
			all[model.Dimension(a).String()] = maps.Clone(labels)
		}
	}
	return all
}

// DeliveryURL returns the http or https URL of the company's own page of a delivery, or "". Its
// placeholders {delivery_id} and {order_id} stand for percent-encoded values, and never for a part of the host.
func (p *Profile) DeliveryURL() string { return p.deliveryURL }

func (p *Profile) describeDisplay() (lines []string) {
	all := p.AttributeLabels()
	maps.Copy(all, p.DimensionLabels())
	for _, dimension := range slices.Sorted(maps.Keys(all)) {
		for _, code := range slices.Sorted(maps.Keys(all[dimension])) {
			lines = append(lines, fmt.Sprintf("  %s is shown as %q in %s", dimension, all[dimension][code], code))
		}
	}
	if p.deliveryURL != "" {
		lines = append(lines, "  a delivery links to "+p.deliveryURL)
	}
	return lines
}

func (r *profileReader) dimensionLabels(n *yaml.Node) *dimensionLabels {
	all := &dimensionLabels{}
	for _, m := range r.members(n, "dimension_labels") {
		if a, ok := model.ParseDimension(m.key); ok && a != model.OrderID {
			all[a] = r.labelsOf(m)
		} else {
			r.errorf(m.line, "dimension_labels has %q, which is not one of region, service, store_id", m.key)
		}
	}
	return all
}

// labelsOf parses the labels of a dimension or of an attribute.
func (r *profileReader) labelsOf(m yamlMember) map[string]string {
	if m.value.Kind != yaml.MappingNode {
		r.errorf(m.line, "the labels of %s are %s, not a mapping such as {en: Warehouse, ko: 창고}", m.key, kindOf(m.value))
		return nil
	}
	return r.labels(m.value)
}

func (r *profileReader) deliveryURL(m yamlMember) string {
	template, ok := r.text(m.value, m.key)
	if problem := checkDeliveryURL(template); ok && problem != "" {
		r.errorf(m.line, "delivery_url %s, as in https://ops.example.com/parcels/{delivery_id}", problem)
	}
	return cmp.Or(template, "?") // avoids the further error that the profile defines nothing
}

func checkDeliveryURL(template string) (problem string) {
	expand := func(id string) string {
		return strings.NewReplacer("{delivery_id}", id, "{order_id}", id).Replace(template)
	}
	u, err := url.Parse(expand("1"))
	other, otherErr := url.Parse(expand("2"))
	switch {
	case len(template) > maxDeliveryURL || !model.IsPrintable(template) || strings.ContainsAny(template, ` \"<>`):
		return fmt.Sprintf("must have at most %d bytes, with spaces, quotes and other special characters percent-encoded", maxDeliveryURL)
	case err != nil || otherErr != nil || u.Hostname() == "" || !strings.HasPrefix(template, "https://") && !strings.HasPrefix(template, "http://"):
		return "must be an http or https URL"
	case u.User != nil:
		return "is shown to every reader, so it must have no user name or password"
	case strings.ContainsAny(expand(""), "{}") || expand("") == template:
		return "must have {delivery_id} or {order_id}, and no other placeholder"
	case u.Host != other.Host:
		return "must have its placeholders after the host"
	}
	return ""
}

package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// DimensionLabels has what people call the dimensions, by fixed name and language.
type DimensionLabels map[string]map[string]string

// Find resolves a dimension that a person typed: a fixed name, or else a label in any language. It ignores case and
// separators. Any other text is returned as it is, so that the caller can say what is valid.
func (l DimensionLabels) Find(typed string) (name string, err error) {
	spelled := Spelling(typed)
	var labelled []string
	for a := OrderID + 1; a < NumDimensions; a++ {
		if Spelling(a.String()) == spelled {
			return a.String(), nil
		}
		if slices.ContainsFunc(slices.Collect(maps.Values(l[a.String()])), func(label string) bool { return Spelling(label) == spelled }) {
			labelled = append(labelled, a.String())
		}
	}
	switch {
	case spelled == "" || len(labelled) == 0:
		return typed, nil
	case len(labelled) > 1:
		return "", fmt.Errorf("%q is the label of %s: write one of those names", typed, strings.Join(labelled, " and "))
	}
	return labelled[0], nil
}

// Label returns the English label of a dimension, or else that of another language, or else the name.
func (l DimensionLabels) Label(name string) string {
	labels := l[name]
	if label, found := labels["en"]; found {
		return label
	}
	if len(labels) == 0 {
		return name
	}
	return labels[slices.Min(slices.Collect(maps.Keys(labels)))]
}

// Describe returns the name of a dimension with its label, such as "region (City)".
func (l DimensionLabels) Describe(name string) string {
	if label := l.Label(name); label != name {
		return name + " (" + label + ")"
	}
	return name
}

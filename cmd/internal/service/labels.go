package service

import (
	"maps"

	"deliverystat/cmd/internal/config"
)

// attributeLabels returns the labels of the attributes in all profiles. The deployment's profile takes precedence.
func attributeLabels(o *config.Serve) map[string]map[string]string {
	labels := map[string]map[string]string{}
	for _, source := range append(o.SourceList(), config.Source{Profile: o.Profile}) {
		if p, err := o.ProfileNamed(source.Profile); err == nil { // Check has reported any error
			maps.Copy(labels, p.AttributeLabels())
		}
	}
	return labels
}

package model_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestATypedDimensionIsAFixedNameOrALabel(t *testing.T) {
	labels := model.DimensionLabels{
		"region":   {"en": "City", "ko": "도시", "de": "Ort"},
		"store_id": {"en": "Service", "de": "Lager Nord", "nl": "Ort"},
	}
	for typed, want := range map[string]string{
		"region": "region", "CITY": "region", "도시": "region", "lager nord": "store_id", "Service": "service", "country": "country",
	} {
		got, err := labels.Find(typed)
		require.NoError(t, err)
		require.Equal(t, want, got, typed)
	}
	_, err := labels.Find("ort")
	require.ErrorContains(t, err, `"ort" is the label of store_id and region`)

	require.Equal(t, "region (City)", labels.Describe("region"))
	require.Equal(t, "service", labels.Describe("service"))
	require.Equal(t, "도시", model.DimensionLabels{"region": {"ko": "도시"}}.Label("region"))
}

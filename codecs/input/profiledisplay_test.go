package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func TestDisplaySettingsAreInNoHash(t *testing.T) {
	t.Parallel()
	const base = "name: mine\nextends: easypost\nevent: {zone: Z}\n"
	p := profile(t, base+"dimension_labels: {service: {en: Carrier, ko: 택배사}}\ndelivery_url: https://ops.example.com/#/p/{delivery_id}?o={order_id}\n")
	require.Equal(t, map[string]map[string]string{"service": {"en": "Carrier", "ko": "택배사"}}, p.DimensionLabels())
	require.Equal(t, "https://ops.example.com/#/p/{delivery_id}?o={order_id}", p.DeliveryURL())

	is, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	was, err := profile(t, base).NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	require.Equal(t, was.Lifecycle().Version(), is.Lifecycle().Version())
	require.Equal(t, was.Mapping(), is.Mapping())
	require.JSONEq(t, string(was.Definition()), string(is.Definition()))
}

func TestInvalidDisplaySettings(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"dimension_labels: {warehouse: {en: Warehouse}}":        "not one of region, service, store_id",
		"dimension_labels: {store_id: Warehouse}":               "such as {en: Warehouse",
		"delivery_url: javascript:alert({delivery_id})":         "http or https",
		"delivery_url: ops.example.com/{delivery_id}":           "http or https",
		"delivery_url: https://ops.example.com/":                "must have {delivery_id}",
		"delivery_url: https://ops.example.com/{order_id}/{id}": "no other placeholder",
		"delivery_url: https://{order_id}.example.com/":         "after the host",
		"delivery_url: https://a:b@example.com/{order_id}":      "no user name",
		"delivery_url: https://example.com/a b/{order_id}":      "percent-encoded",
	} {
		_, err := input.ParseProfile([]byte("name: mine\n" + text))
		var invalid *input.ProfileError
		require.ErrorAs(t, err, &invalid, text)
		require.Len(t, invalid.Faults, 1, text)
		require.Contains(t, invalid.Faults[0].Text, want)
	}
}

func TestADimensionIsAddedToNativeEvents(t *testing.T) {
	t.Parallel()
	const event = `{` + scheduledEvent + `,"region":"seoul","hub":null,"origin":{"warehouse":17}}`
	for _, value := range []string{event, quoteJSON(event), change("c", "null", event)} {
		_, out := scheduleOf(t, scheduleDecoder(t, "store_id: [hub, origin.warehouse]"), value)
		require.Equal(t, [model.NumDimensions]string{model.StoreID: "17", model.Region: "seoul"}, out.Event.Dimensions, value)
	}
}

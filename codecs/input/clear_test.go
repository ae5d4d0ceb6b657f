package input_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/model/attr"
)

const clearingPaths = "attributes:\n" +
	"  courier: {path: [rider.name, driver], null_clears: true}\n" +
	"  reason: why\n" +
	"  van: {join: [hub, van], null_clears: true}\n"

// clearingRecords has the attributes of an event by the members that follow its native fields.
func clearingRecords() map[string]string {
	const unavailable = `"__debezium_unavailable_value"`
	return map[string]string{
		``:                                    ``,
		`,"rider":{"name":null}`:              `courier cleared`,
		`,"rider":null`:                       `courier cleared`,
		`,"rider": null ,"why":null`:          `courier cleared`,
		`,"driver":null,"why":"rain"`:         `courier cleared, reason="rain"`,
		`,"rider":"{\"name\":null}"`:          `courier cleared`,
		`,"rider":{}`:                         ``,
		`,"rider":{"name":""}`:                ``,
		`,"rider":{"phone":null}`:             ``,
		`,"rider":null,"driver":"Lee"`:        `courier="Lee"`,
		`,"driver":` + unavailable:            ``,
		`,"driver":null,"rider":{"name":[1]}`: ``,
		`,"hub":"B","van":null`:               `van cleared`,
		`,"hub":"B"`:                          ``,

		`,"driver":null,"rider":` + unavailable: ``,
	}
}

func describeAttributes(t *testing.T, d *input.Decoder, value string) string {
	t.Helper()
	got := decodeAttributes(d, value)[0]
	require.Equal(t, input.IsEvent, got.Outcome, value)
	return attr.Describe(got.Event.Attributes)
}

func TestANullClearsAnAttribute(t *testing.T) {
	for _, mapping := range []string{"", attributeMapping} {
		d := attributeSource(t, mapping+clearingPaths)
		keeping := attributeSource(t, mapping+strings.ReplaceAll(clearingPaths, "true", "false"))
		require.Equal(t, keeping.Reading(), d.Reading())
		for members, want := range clearingRecords() {
			event := attributeStart + members + "}"
			for _, value := range []string{
				event, "[" + event + "]", fmt.Sprintf(`{"payload":%q}`, event),
				`{"op":"u","source":{"connector":"postgresql"},"before":null,"after":` + event + "}",
			} {
				require.Equal(t, want, describeAttributes(t, d, value), value)
				kept := decodeAttributes(d, value)[0].Event.Attributes.Map()
				for _, other := range []input.Decoded{
					decodeAttributes(keeping, value)[0], decodeAttributes(d, strings.Replace(value, "ASSIGNED", "DELIVERED", 1))[0],
				} {
					values, err := codecs.NewNamedAttributes(kept)
					require.NoError(t, err)
					require.Equal(t, values, other.Event.Attributes, value)
				}
			}
		}
	}
}

// The projector remembers the layout of the previous record, so each record is decoded twice, after any other.
func TestTheFastPathClearsTheSameAttributes(t *testing.T) {
	projector, projected := attributeSource(t, attributeMapping+clearingPaths).Projector(), 0
	for before := range clearingRecords() {
		for members, want := range clearingRecords() {
			for _, each := range []string{before, members, members} {
				var got input.Decoded
				if projector.DecodeJSON(&input.Record{Key: "D-1", Value: []byte(attributeStart + each + "}")}, &got) && each == members {
					require.Equal(t, want, attr.Describe(got.Event.Attributes), "%s after %s", members, before)
					projected += strings.Count(want, "cleared")
				}
			}
		}
	}
	require.Greater(t, projected, 100)
}

func TestAValueThatAChangeStreamDidNotSendClearsNothing(t *testing.T) {
	row := func(driver string) string { return attributeStart + `,"driver":` + driver + "}" }
	oracle := func(before string) string {
		return `{"op":"u","source":{"connector":"oracle"},"before":` + row(before) + `,"after":` + row("null") + "}"
	}
	dms := func(before string) string {
		return `{"data":` + row("null") + `,"before-image":` + row(before) + `,"metadata":{"operation":"update","record-type":"data"}}`
	}
	d := attributeSource(t, attributeMapping+clearingPaths)
	for value, want := range map[string]string{
		oracle(`"Kim"`): "courier cleared",
		oracle("null"):  "",
		dms(`"Kim"`):    "courier cleared",
		dms("null"):     "",
		strings.Replace(oracle("null"), "oracle", "mysql", 1): "courier cleared",
	} {
		require.Equal(t, want, describeAttributes(t, d, value), value)
	}

	// MongoDB sends only the changed fields if the document is gone before it is looked up.
	update := `{"operationType":"update","clusterTime":1,"documentKey":{"_id":"D-1"},"fullDocument":null,` +
		`"updateDescription":{"updatedFields":{"status":"ASSIGNED","at":"2026-11-30T10:00:00Z"%s}}}`
	d = attributeSource(t, "event: {delivery_id: fullDocument._id, status: fullDocument.status, occurred_at: fullDocument.at}\n"+
		"attributes: {courier: {path: fullDocument.driver, null_clears: true}}")
	require.Empty(t, describeAttributes(t, d, fmt.Sprintf(update, "")))
	require.Equal(t, "courier cleared", describeAttributes(t, d, fmt.Sprintf(update, `,"driver":null`)))
}

func TestAnUnsetFieldOfMongoDBIsANull(t *testing.T) {
	d := attributeSource(t, "event: {delivery_id: _id, status: steps.-1.status, occurred_at: at}\nattributes: {courier: {path: driver.name, null_clears: true}}")
	update := `{"operationType":"update","clusterTime":1,"documentKey":{"_id":"D-1"},` +
		`"fullDocument":{"_id":"D-1","steps":[{"status":"ASSIGNED"}],"at":"2026-11-30T10:00:00Z"%s},"updateDescription":{"updatedFields":{},"removedFields":[%q]}}`

	require.Equal(t, "courier cleared", describeAttributes(t, d, fmt.Sprintf(update, "", "driver")))
	require.Equal(t, "courier cleared", describeAttributes(t, d, fmt.Sprintf(update, `,"driver":{}`, "driver.name")))
	require.Empty(t, describeAttributes(t, d, fmt.Sprintf(update, "", "note")))
	require.Empty(t, describeAttributes(t, d, fmt.Sprintf(update, "", "steps.0.note")))
}

func TestANullInPlaceOfTheWholeRowClearsNothing(t *testing.T) {
	d := attributeSource(t, "event: {delivery_id: before.delivery_id, status: [after.status, before.status], occurred_at: before.occurred_at}\n"+
		"attributes: {courier: {path: after.driver, null_clears: true}}")
	update := `{"op":"u","source":{"connector":"postgresql"},"before":` + attributeStart + `},"after":%s}`

	require.Empty(t, describeAttributes(t, d, fmt.Sprintf(update, "null")))
	require.Equal(t, "courier cleared", describeAttributes(t, d, fmt.Sprintf(update, attributeStart+`,"driver":null}`)))
}

func TestANativeEventClearsAttributes(t *testing.T) {
	d := attributeSource(t, "")
	for members, want := range map[string]struct {
		values  string
		dropped bool
	}{
		`"courier"`:        {values: "courier cleared"},
		`"van, courier"`:   {values: "courier cleared, van cleared"},
		`["van","reason"]`: {values: "reason cleared, van cleared"},
		`null`:             {},
		`""`:               {},
		`[]`:               {},
		`true`:             {dropped: true},
		`["Courier",7]`:    {dropped: true},

		`"courier","deliverystat_attr_courier":"Kim"`: {values: `courier="Kim"`},
		`"courier","deliverystat_attr_courier":""`:    {values: "courier cleared"},
	} {
		event := attributeStart + `,"deliverystat_clear":` + members + "}"
		for _, value := range []string{event, `{"payload":` + event + "}"} {
			require.Equal(t, want.values, describeAttributes(t, d, value), value)
			require.Equal(t, want.dropped, decodeAttributes(d, value)[0].Repairs != 0, value)
		}
	}
	closing := strings.Replace(attributeStart, "ASSIGNED", "CANCELLED", 1) + `,"deliverystat_clear":"courier"}`
	require.Empty(t, describeAttributes(t, d, closing))
}

func TestTheEventCodecClearsAttributes(t *testing.T) {
	attributes, err := codecs.NewNamedAttributes(map[string]string{"courier": "Kim", "reason": "rain"})
	require.NoError(t, err)
	attributes, err = codecs.ClearNamedAttributes(attributes, "van", "courier")
	require.NoError(t, err)
	require.Equal(t, map[string]string{"reason": "rain"}, attributes.Map())
	at := time.Date(2026, 11, 30, 10, 0, 0, 0, time.UTC)
	codec, sent := &codecs.EventCodec{}, &codecs.NativeEvent{DeliveryID: "D-1", Status: "ASSIGNED", OccurredAt: at, Attributes: attributes}
	encoded, err := codec.Encode(sent)
	require.NoError(t, err)
	require.JSONEq(t, attributeStart+`,"deliverystat_attr_reason":"rain","deliverystat_clear":"courier,van"}`, string(encoded))
	decoded, err := codec.Decode(encoded)
	require.NoError(t, err)
	require.Equal(t, sent, decoded)

	_, err = codecs.ClearNamedAttributes("", "Courier")
	require.ErrorContains(t, err, `attribute name "Courier"`)
}

func TestAProfileSaysWhichAttributesANullClears(t *testing.T) {
	p := attributeProfile(t, clearingPaths)
	require.True(t, p.NullClears("courier"))
	require.False(t, p.NullClears("reason"))
	require.Contains(t, p.Describe(), "  attribute courier at rider.name, else driver, cleared by null")
	for attribute, want := range map[string]string{
		"{null_clears: true}":           "courier needs either path or join",
		"{path: a, join: [b, c]}":       "courier needs either path or join",
		"{path: a, clear: true}":        "{path: PATH, null_clears: true}",
		"{path: a, null_clears: maybe}": "null_clears",
	} {
		_, err := input.ParseProfile([]byte("name: acme\nattributes: {courier: " + attribute + "}"))
		require.ErrorContains(t, err, want)
	}
}

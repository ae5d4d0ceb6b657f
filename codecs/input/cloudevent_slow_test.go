//go:build slow

package input_test

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/cloudevents/sdk-go/protocol/kafka_sarama/v2"
	"github.com/cloudevents/sdk-go/v2/binding"
	"github.com/cloudevents/sdk-go/v2/event"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// sent is the record that the official SDK makes of a CloudEvent.
func sent(t require.TestingT, ctx func(*binding.EventMessage, *sarama.ProducerMessage) error, e *event.Event) *input.Record {
	require.NoError(t, e.Validate())
	message := &sarama.ProducerMessage{}
	require.NoError(t, ctx((*binding.EventMessage)(e), message))
	value, err := message.Value.Encode()
	require.NoError(t, err)
	var headers []input.Header
	for _, h := range message.Headers {
		headers = append(headers, input.Header{Key: string(h.Key), Value: h.Value})
	}
	key := ""
	if message.Key != nil {
		b, err := message.Key.Encode()
		require.NoError(t, err)
		key = string(b)
	}
	return &input.Record{Key: key, Value: value, Headers: func() []input.Header { return headers }}
}

// The official SDK's records, in both modes, decode to the original event.
func TestPropertyCloudEventsOfTheOfficialSDK(t *testing.T) {
	l := model.BuiltinLifecycle()
	structured := func(m *binding.EventMessage, to *sarama.ProducerMessage) error {
		return kafka_sarama.WriteProducerMessage(binding.WithForceStructured(t.Context()), m, to)
	}
	binary := func(m *binding.EventMessage, to *sarama.ProducerMessage) error {
		return kafka_sarama.WriteProducerMessage(binding.WithForceBinary(t.Context()), m, to)
	}
	testtier.Check(t, func(t *rapid.T) {
		e := model.Event{
			DeliveryID: rapid.StringMatching(`[A-Za-z0-9가-힣 /"\\_-]{1,40}`).Draw(t, "delivery"),
			Status:     model.Status(rapid.IntRange(1, 9).Draw(t, "status")),
			OccurredAt: rapid.Int64Range(input.MinEventTime, 1_900_000_000_000_000_000).Draw(t, "time"),
		}
		id := rapid.StringMatching(`[a-z0-9-]{1,36}`).Draw(t, "id")
		data := `{"delivery_id":` + quoteJSON(e.DeliveryID) + `,"status":"` + l.Name(e.Status) + `"`
		cloudTime := e.OccurredAt
		if rapid.Bool().Draw(t, "own time") {
			data += `,"occurred_at":"` + time.Unix(0, e.OccurredAt).UTC().Format(time.RFC3339Nano) + `"`
			cloudTime = rapid.Int64Range(0, 1_900_000_000_000_000_000).Draw(t, "other time")
		}
		e.EventID = id
		if rapid.Bool().Draw(t, "own id") {
			e.EventID = "own-" + id
			data += `,"event_id":"` + e.EventID + `"`
		}
		if rapid.Bool().Draw(t, "sequence") {
			e.Sequence, e.Sequenced = 7, true
			data += `,"sequence":7`
		}
		e.Hash = l.HashEvent(&e)

		cloud := event.New()
		cloud.SetID(id)
		cloud.SetSource("/orders")
		cloud.SetType("com.example.delivery.changed")
		cloud.SetSubject("D-of-nobody")
		cloud.SetTime(time.Unix(0, cloudTime).UTC())
		cloud.SetExtension("partitionkey", e.DeliveryID)
		cloud.SetExtension("region", "an extension says nothing")
		contentType := rapid.SampledFrom([]string{"application/json", "application/octet-stream"}).Draw(t, "content type")
		require.NoError(t, cloud.SetData(contentType, []byte(data+`}`)))

		for mode, write := range map[string]func(*binding.EventMessage, *sarama.ProducerMessage) error{"structured": structured, "binary": binary} {
			r := sent(t, write, &cloud)
			for _, format := range []string{input.FormatAuto, input.FormatCloudEvents} {
				d, err := input.NewDecoder(format, l)
				require.NoError(t, err)
				var out input.Decoded
				d.Decode(r, &out)
				require.Equal(t, input.Decoded{Event: e}, out, "%s, %s, %s", mode, format, r.Value)
			}
		}
	})
}

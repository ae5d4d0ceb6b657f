package reconcile

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
	"deliverystat/operations/repair/deadletters"
)

func TestADeadLetterBelongsToTheDeliveryThatItsSourceNames(t *testing.T) {
	var r run
	for _, paths := range []string{"delivery_id: $key, status: state", "delivery_id: $header.parcel, status: s"} {
		p, err := input.ParseProfile([]byte("name: p\nevent: {" + paths + ", occurred_at: at}"))
		require.NoError(t, err)
		d, err := p.NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		r.Decoders = append(r.Decoders, d)
	}
	letter := &deadletters.Letter{
		Reason: model.TooLate, Key: []byte("O-1"), Value: []byte(`{"s":"CREATED","at":1773478800}`),
		Headers: []deadletters.Header{{Key: "parcel", Value: []byte("D-1")}},
	}
	require.Equal(t, "D-1", r.deliveryOf(letter))
}

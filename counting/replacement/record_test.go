package replacement_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
)

const documented = `{"deliverystat_correction":{"kind":"replace"},"delivery_id":"D \"1\"","retract":["2026-11-30T01:00:00Z"],` +
	`"add":[{"origin":"orders/3/1207/-1","event":{"delivery_id":"D \"1\"","status":"CREATED","occurred_at":"2026-11-30T10:00:00Z","region":"서울"}}]}`

func TestTheDocumentedFormat(t *testing.T) {
	codec := replacement.NewCodec(model.BuiltinLifecycle())

	r, err := codec.Decode([]byte(documented))

	require.NoError(t, err)
	require.Equal(t, `D "1"`, r.DeliveryID)
	require.Equal(t, []int64{time.Date(2026, 11, 30, 1, 0, 0, 0, time.UTC).UnixNano()}, r.Retract)
	require.Equal(t, []string{"orders/3/1207/-1"}, r.Origins)
	require.Equal(t, "서울", r.Add[0].Dimensions[model.Region])
	require.Equal(t, [][]byte{[]byte(documented)}, codec.Encode(r))
}

const withAttributes = `{"deliverystat_correction":{"kind":"replace"},"delivery_id":"D-1","retract":[],"add":[],` +
	`"retract_attributes":[{"name":"courier","value":"17","at":"2026-11-30T01:00:00Z","rank":2}],` +
	`"add_attributes":[{"name":"courier","value":"Kim","at":"2026-11-30T02:00:00Z","sequence":7,"rank":3}],"complete_from":"2026-11-30T00:00:00Z"}`

func TestAReplacementOfAttributesSurvivesItsEncoding(t *testing.T) {
	codec := replacement.NewCodec(model.BuiltinLifecycle())

	r, err := codec.Decode([]byte(withAttributes))

	require.NoError(t, err)
	require.Equal(t, []string{"17", "Kim"}, []string{r.RetractAttributes.Get("courier"), r.AddAttributes.Get("courier")})
	require.Equal(t, [][]byte{[]byte(withAttributes)}, codec.Encode(r))
	_, err = codec.Decode([]byte(strings.Replace(withAttributes, "courier", "Courier!", 1)))
	require.ErrorContains(t, err, "retract_attributes")
}

func TestNoDecoderTakesAReplacementForAnEvent(t *testing.T) {
	require.True(t, replacement.Is([]byte(documented)))
	for _, name := range input.ReleasedProfiles() {
		profile, _ := input.BuiltinProfile(name)
		for _, format := range input.Formats() {
			d, err := profile.NewDecoder(format)
			require.NoError(t, err)
			var out input.Decoded

			d.Decode(&input.Record{Value: []byte(documented)}, &out)

			require.Equal(t, input.IsIgnored, out.Outcome, name)
		}
	}
}

func TestALargeReplacementIsSplitByTime(t *testing.T) {
	l := model.BuiltinLifecycle()
	codec, whole := replacement.NewCodec(l), &replacement.Record{Replacement: counting.Replacement{DeliveryID: "D-1"}}
	for i := range int64(20_000) {
		e := model.Event{DeliveryID: "D-1", EventID: fmt.Sprint("event-", i), Status: l.First(), OccurredAt: input.MinEventTime + i/2*int64(time.Minute)}
		e.Hash = l.HashEvent(&e)
		whole.Add, whole.Origins = append(whole.Add, e), append(whole.Origins, "")
		if i%2 == 0 {
			whole.Retract = append(whole.Retract, e.OccurredAt, e.OccurredAt+1)
		}
	}

	joined := &replacement.Record{Replacement: counting.Replacement{DeliveryID: "D-1"}}
	for _, value := range codec.Encode(whole) {
		require.Less(t, len(value), 500_000)
		part, err := codec.Decode(value)
		require.NoError(t, err)
		for _, e := range part.Add {
			require.True(t, part.Retracts(e.OccurredAt), "an event is added by the record that retracts its time")
		}
		joined.Retract, joined.Add, joined.Origins = append(joined.Retract, part.Retract...), append(joined.Add, part.Add...), append(joined.Origins, part.Origins...)
	}

	require.Equal(t, whole, joined)
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(withAttributes))
	f.Add([]byte(documented))
	codec := replacement.NewCodec(model.BuiltinLifecycle())
	f.Fuzz(func(t *testing.T, value []byte) {
		r, err := codec.Decode(value)
		if err != nil || len(r.Add) > 1 { // Encode needs them in order
			return
		}
		again, err := codec.Decode(codec.Encode(r)[0])
		require.NoError(t, err)
		require.Equal(t, r.Replacement, again.Replacement)
	})
}

func FuzzParseReadings(f *testing.F) {
	f.Add("=1f0c2a9e,orders=77b0c4d1")
	f.Fuzz(func(t *testing.T, text string) {
		all := replacement.ParseReadings(text)
		require.Equal(t, all, replacement.ParseReadings(all.String()))
	})
}

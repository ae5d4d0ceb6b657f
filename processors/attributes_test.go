package processors_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/processors"
)

const courierMember = "deliverystat_attr_courier"

// carriedBy returns an event of delivery a with a courier.
func carriedBy(courier, status string, at float64) fakeRecord {
	return wire("a", status, at, courierMember, courier)
}

// withdrawn returns an event of delivery a that clears the courier.
func withdrawn(status string, at float64) fakeRecord {
	return wire("a", status, at, "deliverystat_clear", "courier")
}

// repairing returns a repair of the courier that arrives at a second. Its stamp is above that of an ASSIGNED event at the same second.
func repairing(id, text string, at float64) fakeRecord {
	assigned, _ := model.BuiltinLifecycle().Parse("ASSIGNED")
	stamp := attr.Above(attr.Stamp{}, attr.Stamp{At: sec(at), Rank: uint8(assigned)})
	r := replacement.Repair{DeliveryID: id, Values: attr.Of(attr.Value{Name: "courier", Text: text, Stamp: stamp})}
	return fakeRecord{key: id, value: r.Encode()}.arriving(at)
}

// retractingKim returns a replacement that adds an event, and retracts the courier Kim of a second.
func retractingKim(add fakeRecord, at float64) fakeRecord {
	codec, record := replacement.NewCodec(model.BuiltinLifecycle()), replacing(nil, add)
	r, err := codec.Decode(record.value)
	if err != nil {
		panic(err)
	}
	r.RetractAttributes = attr.Of(attr.Value{Name: "courier", Text: "Kim", Stamp: attr.Stamp{At: sec(at)}})
	record.value = codec.Encode(r)[0]
	return record
}

func TestTheCourierOfADelivery(t *testing.T) {
	closedByHand := fakeRecord{key: "a", value: fmt.Appendf(nil,
		`{"deliverystat_correction":{"kind":"close","by":"desk","reason":"lost","as_of":%[1]q},"delivery_id":"a","status":"FAILED","occurred_at":%[1]q}`,
		counting.FormatTime(sec(12)))}.arriving(12)
	var attempts []fakeRecord // more events than a history keeps
	for i := range 200 {
		attempts = append(attempts, wire("a", []string{"ASSIGNED", "PICKED_UP"}[i%2], 11+float64(i)/10))
	}
	for name, c := range map[string]struct {
		after      []fakeRecord // ASSIGNED to Kim at second 10
		want       string
		summarized []string
	}{
		"stays without a new value":   {after: []fakeRecord{wire("a", "PICKED_UP", 11), carriedBy("", "DELIVERING", 12)}, want: "Kim"},
		"outlasts a full history":     {after: attempts, want: "Kim"},
		"ignores an older event":      {after: []fakeRecord{carriedBy("Lee", "CREATED", 9)}, want: "Kim"},
		"follows the later status":    {after: []fakeRecord{carriedBy("Ahn", "PICKED_UP", 10)}, want: "Ahn"},
		"is cleared":                  {after: []fakeRecord{withdrawn("CREATED", 12)}},
		"stays cleared":               {after: []fakeRecord{withdrawn("CREATED", 12), carriedBy("Lee", "PICKED_UP", 11)}},
		"is in no summary if cleared": {after: []fakeRecord{withdrawn("CREATED", 12), wire("a", "CANCELLED", 13)}, summarized: []string{"none"}},
		"is not cleared by a closing": {after: []fakeRecord{withdrawn("DELIVERED", 12)}, want: "Kim", summarized: []string{"Kim"}},
		"stays cleared in a replacement": {
			after: []fakeRecord{withdrawn("CREATED", 12), replacing([]float64{10}, carriedBy("Kim", "PICKED_UP", 10))},
		},
		"is repaired for good":        {after: []fakeRecord{repairing("a", "Ahn", 10), carriedBy("Kim", "ASSIGNED", 10)}, want: "Ahn"},
		"is cleared by a repair":      {after: []fakeRecord{repairing("a", "", 10)}},
		"ignores an overtaken repair": {after: []fakeRecord{carriedBy("Ahn", "ASSIGNED", 11), repairing("a", "Lee", 10)}, want: "Ahn"},
		"is repaired in the summary once": {
			after: []fakeRecord{wire("a", "DELIVERED", 11), repairing("a", "Lee", 11), repairing("a", "Lee", 11)},
			want:  "Lee", summarized: []string{"Kim", "Lee"},
		},
		"of the closing outranks an earlier repair": {
			after: []fakeRecord{carriedBy("Ahn", "DELIVERED", 11), repairing("a", "Lee", 10)}, want: "Ahn", summarized: []string{"Ahn"},
		},
		"survives a correction": {after: []fakeRecord{closedByHand}, want: "Kim", summarized: []string{"Kim"}},
		"renews the summary once": {
			after: []fakeRecord{wire("a", "DELIVERED", 11), carriedBy("Lee", "DELIVERED", 11), carriedBy("Lee", "DELIVERED", 11)},
			want:  "Lee", summarized: []string{"Kim", "Lee"},
		},
		"is not inherited": {
			after:      []fakeRecord{wire("a", "DELIVERED", 11), wire("a", "CREATED", 40), carriedBy("Lee", "PICKED_UP", 10.5)},
			summarized: []string{"Kim", "Lee"},
		},
		"is not inherited if the closing arrives last": {
			after: []fakeRecord{wire("a", "CREATED", 40), wire("a", "DELIVERED", 11)}, summarized: []string{"Kim"},
		},
		"is read again": {after: []fakeRecord{retractingKim(carriedBy("Ahn", "ASSIGNED", 10), 10)}, want: "Ahn"},
		"is retracted":  {after: []fakeRecord{retractingKim(wire("a", "ASSIGNED", 10), 10)}},
		"is not retracted once repaired": {
			after: []fakeRecord{repairing("a", "Lee", 10), retractingKim(carriedBy("Ahn", "ASSIGNED", 10), 10)}, want: "Lee",
		},
		"is read again for one new summary": {
			after: []fakeRecord{
				wire("a", "DELIVERED", 11), retractingKim(carriedBy("Ahn", "ASSIGNED", 10), 10), retractingKim(carriedBy("Ahn", "ASSIGNED", 10), 10),
			},
			want: "Ahn", summarized: []string{"Kim", "Ahn"},
		},
		"survives a replacement": {after: []fakeRecord{replacing([]float64{10}, wire("a", "PICKED_UP", 10))}, want: "Kim"},
		"survives later times":   {after: []fakeRecord{replacing([]float64{10}, wire("a", "ASSIGNED", 20))}, want: "Kim"},
		"changes after earlier times": {
			after: []fakeRecord{replacing([]float64{10}, carriedBy("Kim", "ASSIGNED", 2)), carriedBy("Ahn", "PICKED_UP", 3)}, want: "Ahn",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := run(t, rememberingSettings(), carriedBy("Kim", "ASSIGNED", 10))
			f.corrupt = true // the reference model has no replacements
			f.crash()
			f.produce(c.after...)
			f.drain()

			require.Contains(t, f.deliveries(), "a")
			require.Equal(t, c.want, f.deliveries()["a"].Attributes.Get("courier"))
			var summarized []string
			for _, summary := range f.summaries()["a"] {
				courier := "none"
				if attributes := gjson.Get(summary, "attributes"); attributes.Exists() {
					courier = attributes.Get("courier").Str
				}
				summarized = append(summarized, courier)
			}
			require.Equal(t, c.summarized, summarized)
		})
	}
}

// replayNative returns a replay, and a function that applies a record to it.
func replayNative(t require.TestingT, s *counting.Settings) (*processors.Replay, func(fakeRecord) counting.Verdict) {
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	replay := processors.NewReplay(s)
	return replay, func(r fakeRecord) counting.Verdict {
		record, decoded := &input.Record{Key: r.key, Value: r.value, Timestamp: r.timestamp.UnixNano()}, &input.Decoded{}
		decoder.Decode(record, decoded)
		require.NotEqual(t, input.IsRejected, decoded.Outcome)
		return replay.Apply(record, decoded, false)
	}
}

// A table without attributes has the same verdicts and counts, and otherwise the same rows and endings.
func TestPropertyAttributesChangeNoCount(t *testing.T) {
	couriers := rapid.SampledFrom([]string{"", "Kim", "Lee"})
	testtier.Check(t, func(t *rapid.T) {
		s := rememberingSettings()
		s.AbandonAfter = 3 * s.Lateness
		s.OrderBy = rapid.SampledFrom([]counting.Order{counting.ByEventTime, counting.BySequence}).Draw(t, "order")
		if rapid.IntRange(0, 2).Draw(t, "endings") == 0 {
			s.RememberEndings = 0
		}
		with, applyWith := replayNative(t, s)
		without, applyWithout := replayNative(t, s)
		for i := range 60 {
			id := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "id")
			status := rapid.SampledFrom([]string{"CREATED", "ASSIGNED", "DELIVERED", "CANCELLED", "FAILED"}).Draw(t, "status")
			at, sequence := float64(2*i-rapid.IntRange(0, 30).Draw(t, "delay")), strconv.Itoa(rapid.IntRange(0, 3).Draw(t, "sequence"))
			for _, courier := range rapid.SliceOfN(couriers, 1, 2).Draw(t, "copies") {
				cleared := rapid.SampledFrom([]string{"", "courier"}).Draw(t, "cleared")
				require.Equal(t,
					applyWithout(wire(id, status, at, "sequence", sequence)),
					applyWith(wire(id, status, at, "sequence", sequence, courierMember, courier, "deliverystat_clear", cleared)))
			}
			if rapid.Bool().Draw(t, "repairs") {
				repair := repairing(rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "repaired"), couriers.Draw(t, "exported"), at)
				repair.timestamp = wire(id, status, at).timestamp // the record timestamps start the eviction
				require.Equal(t, counting.Duplicate, applyWith(repair).Result)
			}
			require.Equal(t, without.Tally(), with.Tally())
			require.Equal(t, without.StreamTime(), with.StreamTime())
			ending := with.Ending(id)
			if ending != nil {
				ending.Attributes, ending.ReplacedAttributes = "", ""
			}
			require.Equal(t, without.Ending(id), ending)
			rows := maps.Collect(with.Rows())
			for _, row := range rows {
				row.Attributes, row.ReplacedAttributes = "", ""
			}
			require.Equal(t, maps.Collect(without.Rows()), rows)
		}
	})
}

func TestPropertyAttributesAreEqualInAnyOrder(t *testing.T) {
	event := rapid.Custom(func(t *rapid.T) fakeRecord {
		var members []string
		for _, name := range rapid.SliceOfN(rapid.IntRange(0, 11), 1, 9).Draw(t, "names") {
			members = append(members, fmt.Sprint("deliverystat_attr_n", name), strconv.Itoa(rapid.IntRange(0, 2).Draw(t, "value")))
		}
		members = append(members, "deliverystat_clear", fmt.Sprint("n", rapid.IntRange(0, 11).Draw(t, "cleared")))
		status := rapid.SampledFrom([]string{"CREATED", "ASSIGNED", "DELIVERED"}).Draw(t, "status")
		return wire("a", status, float64(rapid.IntRange(0, 3).Draw(t, "at")), members...)
	})
	testtier.Check(t, func(t *rapid.T) {
		after := func(records []fakeRecord) model.Attributes {
			replay, apply := replayNative(t, rememberingSettings())
			for _, r := range records {
				apply(r)
			}
			return replay.Row("a").CurrentAttributes()
		}
		events := rapid.SliceOfN(event, 2, 10).Draw(t, "events")
		require.NotEmpty(t, after(events))
		require.Equal(t, after(events), after(rapid.Permutation(slices.Concat(events, events)).Draw(t, "arrival")))
	})
}

// The courier of a live delivery is that of the record with the latest time, be it a value, a clear or a repair.
func TestPropertyTheLatestCourierWinsInAnyOrder(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		var records []fakeRecord
		var want string
		for i := range rapid.IntRange(1, 8).Draw(t, "changes") {
			at := float64(1 + i)
			want = rapid.SampledFrom([]string{"", "Ahn", "Kim", "Lee"}).Draw(t, "courier")
			switch {
			case rapid.Bool().Draw(t, "repaired"):
				records = append(records, carriedBy("Wrong", "ASSIGNED", at), repairing("a", want, at))
			case want == "":
				records = append(records, withdrawn("CREATED", at))
			default:
				records = append(records, carriedBy(want, "ASSIGNED", at))
			}
		}
		replay, apply := replayNative(t, rememberingSettings())
		apply(wire("a", "CREATED", 0)) // reconcile repairs only a delivery that the table has
		for _, r := range rapid.Permutation(slices.Concat(records, records)).Draw(t, "arrival") {
			apply(r)
		}
		require.Equal(t, want, replay.Row("a").CurrentAttributes().Get("courier"))
	})
}

// A rebuild reads the former input as a source, and must send a repair to the partition of its delivery.
func TestASourcePassesRepairsOn(t *testing.T) {
	record := repairing("a", "Lee", 1)
	record.key = `"a"`
	s := newSource(t, record)

	s.assign()
	s.drain()

	require.Len(t, s.events(), 1)
	require.Equal(t, []any{"a", record.value}, []any{s.events()[0].Key, s.events()[0].Value})
}

package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/codecstest"
	"deliverystat/codecs/input"
	"deliverystat/model"
)

// notEvents counts the records of a capture that are not events, as its README lists them: one
// payload is null, one is truncated.
func notEvents(name string, has func(id string) bool) (ignored, rejected int) {
	switch name {
	case "mariadb-f-raw-envelope":
		ignored = 2 + 2 + 1 // op d, tombstones, op u
	case "mariadb-f-resnapshot.subset":
		ignored = 2 + 2 + 1
	case "mariadb-f2-raw-envelope-schemas-keyed.subset", "mariadb-h-cloudevents-raw.subset":
		ignored = 1
	case "mariadb-h3-cloudevents-outbox-misconfigured.subset":
		return 5, 0
	}
	if has("dlv-0019") {
		ignored++
	}
	if has("배달-0020") {
		rejected = 1
	}
	return ignored, rejected
}

// decoderOf returns a decoder for the records of f.
func decoderOf(t testing.TB, format string, f *codecstest.Fixture) *input.Decoder {
	t.Helper()
	d, err := input.NewDecoder(format, model.BuiltinLifecycle())
	require.NoError(t, err)
	if f.OtherKeys {
		return d.AnyKey()
	}
	return d
}

// hasLogPositions reports whether a capture has Debezium's envelopes, whose log position replaces a missing sequence.
func hasLogPositions(f *codecstest.Fixture) bool {
	return f.Format != input.FormatOutbox && f.WantBySequence == nil
}

func TestCapturedRecordsEndInTheStatedStatuses(t *testing.T) {
	lifecycle := model.BuiltinLifecycle()
	fixtures := codecstest.Fixtures()
	require.Equal(t, 23, len(fixtures)) //nolint:testifylint // Len would print them all
	for _, f := range fixtures {
		for _, format := range []string{input.FormatAuto, f.Format} {
			t.Run(format+"/"+f.Name, func(t *testing.T) {
				decoder := decoderOf(t, format, &f)
				byTime := map[string]model.Event{}
				bySequence := map[string]model.Event{}
				var ignored, rejected int
				for i := range f.Records {
					out := decodeRecord(decoder, inputOf(&f.Records[i]))
					switch out.Outcome {
					case input.IsIgnored:
						ignored++
						continue
					case input.IsRejected:
						require.Equal(t, model.Unreadable, out.Reason, out.Detail)
						rejected++
						continue
					case input.IsEvent:
					}
					e := out.Event
					require.Empty(t, e.RawStatus)
					require.Equal(t, f.WantBySequence != nil || hasLogPositions(&f), e.Sequenced)
					if best, ok := byTime[e.DeliveryID]; !ok || later(&e, &best) {
						byTime[e.DeliveryID] = e
					}
					if best, ok := bySequence[e.DeliveryID]; !ok || e.Sequence > best.Sequence || e.Sequence == best.Sequence && later(&e, &best) {
						bySequence[e.DeliveryID] = e
					}
				}
				for id, e := range byTime {
					if hasLogPositions(&f) { // the capture states only the sequences of the application
						e.Sequence = 0
						byTime[id] = e
					}
				}
				require.Equal(t, f.Latest, latestEvents(lifecycle, byTime))
				if f.WantBySequence != nil {
					require.Equal(t, f.LatestBySequence, latestEvents(lifecycle, bySequence))
				}
				wantIgnored, wantRejected := notEvents(f.Name, func(id string) bool { return f.Want[id] != "" })
				require.Equal(t, wantIgnored, ignored, "ignored")
				require.Equal(t, wantRejected, rejected, "refused")
				for id, status := range f.Want {
					require.Equal(t, status, f.Latest[id].Status)
				}
			})
		}
	}
}

func later(a, b *model.Event) bool {
	return a.OccurredAt > b.OccurredAt || a.OccurredAt == b.OccurredAt && a.Status > b.Status
}

func latestEvents(l *model.Lifecycle, events map[string]model.Event) map[string]codecstest.LatestEvent {
	all := map[string]codecstest.LatestEvent{}
	for id, e := range events {
		all[id] = codecstest.LatestEvent{Status: l.Name(e.Status), EventID: e.EventID, OccurredAt: e.OccurredAt, Sequence: e.Sequence}
	}
	return all
}

// An event decodes identically in every configuration of the connector.
func TestCapturedEventsAreTheSameInEveryShape(t *testing.T) {
	seen := map[string]model.Event{}
	compared := 0
	for _, f := range codecstest.Fixtures() {
		decoder := decoderOf(t, input.FormatAuto, &f)
		for i := range f.Records {
			out := decodeRecord(decoder, inputOf(&f.Records[i]))
			if out.Outcome != input.IsEvent || f.Name == "mariadb-f-resnapshot.subset" && i == updatedRow(t, &f) {
				continue
			}
			e := out.Event
			if hasLogPositions(&f) { // the other shapes do not have the position
				e.Sequence, e.Sequenced = 0, false
				e.Hash = decoder.Lifecycle().HashEvent(&e)
			}
			if first, ok := seen[e.EventID]; ok {
				require.Equal(t, first, e, f.Name)
				compared++
			}
			seen[e.EventID] = e
		}
	}
	require.Greater(t, compared, 400)
}

// updatedRow returns the record of the row of dlv-0018 that was updated.
func updatedRow(t *testing.T, f *codecstest.Fixture) int {
	t.Helper()
	for i := range f.Records {
		row := gjson.GetBytes(f.Records[i].Value, "after")
		if gjson.GetBytes(f.Records[i].Value, "op").Str == "r" && row.Get("aggregateid").Str == "dlv-0018" && row.Get("type").Str == "DeliveryDelivering" {
			return i
		}
	}
	t.Fatal("no such record")
	return -1
}

// Keys of change events are those of outbox rows, which direct mode rejects.
func TestCapturedRecordsWithOtherKeysAreRejected(t *testing.T) {
	strays := 0
	for _, f := range codecstest.Fixtures() {
		if !f.OtherKeys {
			continue
		}
		direct, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
		require.NoError(t, err)
		for i := range f.Records {
			var out, anyKey input.Decoded
			direct.Decode(inputOf(&f.Records[i]), &out)
			direct.AnyKey().Decode(inputOf(&f.Records[i]), &anyKey)
			if anyKey.Outcome == input.IsEvent {
				require.Equal(t, model.KeyMismatch, out.Reason, out.Detail)
				strays++
			} else {
				require.Equal(t, anyKey, out)
			}
		}
	}
	require.Equal(t, 92+20+5, strays)
}

func TestCapturedDuplicatesAreEqualEvents(t *testing.T) {
	decoder, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	for _, f := range codecstest.Fixtures() {
		if f.Name != "mariadb-k-kill9-duplicates" {
			continue
		}
		hashes := map[uint64]bool{}
		for i := range f.Records {
			var out input.Decoded
			decoder.Decode(inputOf(&f.Records[i]), &out)
			require.Equal(t, input.IsEvent, out.Outcome)
			hashes[out.Event.Hash] = true
		}
		require.Len(t, f.Records, 70)
		require.Len(t, hashes, 60)
	}
}

// inputOf returns r as input for a decoder.
func inputOf(r *codecstest.Record) *input.Record {
	return &input.Record{
		Key:       string(r.Key),
		Value:     r.Value,
		Headers:   func() []input.Header { return r.Headers },
		Timestamp: r.Timestamp.UnixNano(),
	}
}

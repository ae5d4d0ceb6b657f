package processors_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/lovoo/goka"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors"
	"deliverystat/processors/records"
)

// source is a fake runtime that republishes one partition of a source.
type source struct {
	*fakeRuntime
	cfg     processors.NormalizeConfig
	decoder *input.Decoder
	metrics *prometheus.Registry
}

func newSource(t failer, records ...fakeRecord) *source {
	s := shortSettings()
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	src := &source{decoder: decoder.AnyKey(), metrics: prometheus.NewRegistry()}
	src.cfg = processors.NormalizeConfig{
		Topics: model.NewTopics("", ""), Source: "orders", Settings: s, Decoder: src.decoder,
		Metrics: processors.NewSourceMetrics(src.metrics, []string{"orders"}, processors.NewMetrics(src.metrics, s.Lifecycle)),
	}
	input := &fakeTopic{name: "orders", id: "orders-1", records: records}
	src.fakeRuntime = newFakeRuntime(t, input, func() (exactlyonce.State, error) { return processors.NewNormalizeState(src.cfg), nil })
	src.partition = 5
	return src
}

// events returns what was republished, without the reports.
func (s *source) events() []emittedRecord {
	return slices.DeleteFunc(s.to("delivery-events"), func(e emittedRecord) bool { return e.Value == nil })
}

func TestNormalizeRepublishesByDeliveryID(t *testing.T) {
	event := wire("a", "CREATED", 1, "order_id", "O-1")
	event.key = "O-1"
	src := newSource(t, event, fakeRecord{key: "O-2", value: []byte("{")}.arriving(2), fakeRecord{key: "O-3"}.arriving(3))
	src.assign()
	src.drain()

	events := src.events()
	require.Len(t, events, 1)
	require.Equal(t, "a", events[0].Key)
	require.JSONEq(t, string(event.value), string(events[0].Value))
	require.Equal(t, "orders", string(events[0].Headers[records.HeaderSourceTopic]))
	require.Equal(t, "5", string(events[0].Headers[records.HeaderSourcePartition]))
	require.Equal(t, "0", string(events[0].Headers[records.HeaderSourceOffset]))

	letters := src.to("delivery-events-dead-letter")
	require.Len(t, letters, 1)
	require.Equal(t, "O-2", letters[0].Key)
	require.Equal(t, "orders", string(letters[0].Headers[records.HeaderTopic]))
	require.Equal(t, "5", string(letters[0].Headers[records.HeaderPartition]))
	require.Equal(t, "1", string(letters[0].Headers[records.HeaderOffset]))
	require.Equal(t, string(model.Unreadable), string(letters[0].Headers[records.HeaderReason]))

	require.NoError(t, testutil.GatherAndCompare(src.metrics, strings.NewReader(`
# HELP deliverystat_source_events_total Records read from a source, by result. Counted at commit; sum over replicas.
# TYPE deliverystat_source_events_total counter
deliverystat_source_events_total{result="dead_letter",source="orders"} 1
deliverystat_source_events_total{result="ignored",source="orders"} 1
deliverystat_source_events_total{result="republished",source="orders"} 1
`), "deliverystat_source_events_total"))
	require.Equal(t, 1.0, value(t, src.metrics, "deliverystat_dead_letters_total", "reason", string(model.Unreadable)))
	require.Zero(t, value(t, src.metrics, "deliverystat_events_total", "result", "dead_letter"), "nothing was read from the input")
}

func TestNormalizeKeepsTheScheduleAndCountsAnInvalidOne(t *testing.T) {
	const soon = `"promised_by":"soon"`
	invalid := wire("b", "CREATED", 1)
	at := gjson.GetBytes(invalid.value, "occurred_at").Raw
	valid := wire("a", "CREATED", 1)
	valid.value = []byte(`{"promised_by":` + at + `,"starts_at":` + at + `,` + string(valid.value[1:]))
	plain := string(invalid.value)
	invalid.value = []byte(`{` + soon + `,` + plain[1:])
	src := newSource(t, valid, invalid)
	src.assign()
	src.drain()

	events := src.events()
	require.Len(t, events, 2)
	require.JSONEq(t, string(valid.value), string(events[0].Value))
	require.JSONEq(t, plain, string(events[1].Value))
	require.Equal(t, 1.0, value(t, src.metrics, "deliverystat_invalid_attributes_total", "action", "dropped", "field", "promised_by"))
}

// What was sent back to be applied though it is late would be rejected again in the
// new input that is made of the old one.
func TestNormalizeForwardsTheAcceptLateHeader(t *testing.T) {
	otherwise := wire("b", "CREATED", 1)
	otherwise.headers = goka.Headers{records.HeaderAcceptLate: []byte("yes")}
	src := newSource(t, wire("a", "CREATED", 1).marked(), otherwise, wire("c", "CREATED", 1))
	src.assign()
	src.drain()

	marks := map[string]string{}
	for _, event := range src.events() {
		marks[event.Key] = string(event.Headers[records.HeaderAcceptLate])
	}
	require.Equal(t, map[string]string{"a": "true", "b": "", "c": ""}, marks)
}

func TestNormalizeConfigurationIsRequired(t *testing.T) {
	whole := newSource(t).cfg
	whole.Runtime.Client.Brokers, whole.Runtime.Instance, whole.Runtime.StateDir = []string{"127.0.0.1:1"}, "one", t.TempDir()
	_, err := processors.NewNormalize(whole)
	require.NoError(t, err)
	for name, corrupt := range map[string]func(*processors.NormalizeConfig){
		"settings": func(c *processors.NormalizeConfig) { c.Settings = nil },
		"decoder":  func(c *processors.NormalizeConfig) { c.Decoder = nil },
		"source":   func(c *processors.NormalizeConfig) { c.Source = "" },
	} {
		cfg := whole
		corrupt(&cfg)
		_, err := processors.NewNormalize(cfg)
		require.EqualError(t, err, "normalize: Source, Settings and Decoder are required", name)
	}
}

// The source's record timestamp decides what lies in the future: that of the
// republished record is the time of republishing.
func TestNormalizeRejectsTheFutureOfTheSource(t *testing.T) {
	src := newSource(t, wire("a", "CREATED", 3700).arriving(0))
	src.assign()
	src.drain()
	require.Empty(t, src.events())
	require.Equal(t, string(model.Future), string(src.to("delivery-events-dead-letter")[0].Headers[records.HeaderReason]))
}

func TestNormalizeReportsTrimmedRecords(t *testing.T) {
	src := newSource(t, wire("a", "CREATED", 1), wire("a", "CREATED", 2), wire("a", "CREATED", 3))
	src.assign()
	src.step(1)
	src.input.trim(2)
	src.assign()
	src.drain()
	require.Len(t, src.to("delivery-events"), 3, "two events, and the report of the loss")
	require.NoError(t, testutil.GatherAndCompare(src.metrics, strings.NewReader(`
# HELP deliverystat_source_lost_total Source offsets that were deleted from the log before they were read.
# TYPE deliverystat_source_lost_total counter
deliverystat_source_lost_total{source="orders"} 1
`), "deliverystat_source_lost_total"))
}

// Each record of the source becomes one event, one dead letter, or nothing,
// wherever epochs end and whatever crashes; and the event says the same as the
// record.
func TestPropertyNormalizeIsExactlyOnce(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		republished := anyInput(t, rapid.IntRange(1, 30).Draw(t, "n"))
		src := newSource(t, republished...)
		src.assign()
		t.Repeat(map[string]func(*rapid.T){
			"consume": func(t *rapid.T) { src.consume(rapid.IntRange(1, 8).Draw(t, "records")) },
			"cut": func(*rapid.T) {
				if src.frozen == nil {
					src.endEpoch()
				}
			},
			"commit": func(*rapid.T) {
				if src.frozen != nil {
					src.commit()
				}
			},
			"crash": func(*rapid.T) { src.crash() },
			"crashAfterCommit": func(*rapid.T) {
				if src.frozen != nil {
					src.crashAfterCommit()
				}
			},
		})
		if src.frozen != nil {
			src.commit()
		}
		src.drain()

		events, letters := map[string]input.Decoded{}, map[string]model.Reason{}
		for _, rec := range src.events() {
			var d input.Decoded
			src.decoder.Decode(&input.Record{Key: rec.Key, Value: rec.Value}, &d)
			offset := string(rec.Headers[records.HeaderSourceOffset])
			require.NotContains(t, events, offset, "twice")
			events[offset] = d
		}
		for _, rec := range src.to("delivery-events-dead-letter") {
			offset := string(rec.Headers[records.HeaderOffset])
			require.NotContains(t, letters, offset, "twice")
			letters[offset] = model.Reason(rec.Headers[records.HeaderReason])
		}
		wantEvents, wantLetters := map[string]input.Decoded{}, map[string]model.Reason{}
		for i, rec := range republished {
			var d input.Decoded
			src.decoder.Decode(&input.Record{Key: rec.key, Value: rec.value}, &d)
			switch v := src.cfg.Settings.ValidateEvent(&d, rec.timestamp.UnixNano(), false); v.Result {
			case counting.Ignored:
			case counting.Rejected:
				wantLetters[strconv.Itoa(i)] = v.Reason
			default:
				wantEvents[strconv.Itoa(i)] = d
			}
		}
		require.Empty(t, cmp.Diff(wantEvents, events))
		require.Empty(t, cmp.Diff(wantLetters, letters))
	})
}

// listProfile reads records such as {"at":…,"events":[…]}.
const listProfile = "name: list\nevent: {events: events}\n"

func newListSource(t failer, records ...fakeRecord) *source {
	src := newSource(t, records...)
	profile, err := input.ParseProfile([]byte(listProfile))
	require.NoError(t, err)
	decoder, err := profile.NewSourceDecoder(input.FormatAuto, src.cfg.Settings.Lifecycle)
	require.NoError(t, err)
	src.decoder = decoder.AnyKey()
	src.cfg.Decoder = src.decoder
	return src
}

// Each event of a record is republished, rejected or ignored by itself.
func TestNormalizeTakesSeveralEventsOfOneRecord(t *testing.T) {
	broken := `{"delivery_id":"c","status":"CREATED","occurred_at":"soon"}`
	list := string(wire("a", "CREATED", 1).value) + "," + broken + ", null ," + string(wire("b", "ASSIGNED", 2).value)
	src := newListSource(t, fakeRecord{key: "any", value: []byte(`{"batch":7,"events":[` + list + `]}`)}.arriving(9), wire("d", "CREATED", 3))
	src.assign()
	src.drain()

	where := map[string]string{}
	for _, event := range src.events() {
		where[event.Key] = string(event.Headers[records.HeaderSourceOffset]) + "/" + string(event.Headers[records.HeaderSourceIndex])
	}
	require.Equal(t, map[string]string{"a": "0/0", "b": "0/3", "d": "1/"}, where)

	letters := src.to("delivery-events-dead-letter")
	require.Len(t, letters, 1)
	require.Equal(t, "1", string(letters[0].Headers[records.HeaderSourceIndex]))
	require.Equal(t, "0", string(letters[0].Headers[records.HeaderOffset]))
	require.Equal(t, string(model.InvalidTime), string(letters[0].Headers[records.HeaderReason]))
	require.Equal(t, `{"batch":7,"events":[`+broken+`]}`, string(letters[0].Value), "what is sent back is this one alone")
	require.Equal(t, 1.0, value(t, src.metrics, "deliverystat_source_events_total", "result", "ignored", "source", "orders"))
}

// How events are put into records changes nothing of what is republished.
func TestPropertyAnySplitOfEventsGivesTheSame(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		input := anyInput(t, rapid.IntRange(1, 20).Draw(t, "n"))
		var events []string
		for _, r := range input {
			if gjson.ValidBytes(r.value) {
				events = append(events, string(r.value))
			}
		}
		republished := func(input []fakeRecord) (all []string) {
			src := newListSource(t, input...)
			src.assign()
			src.drain()
			for _, r := range src.to("delivery-events") {
				all = append(all, r.Key+" "+string(r.Value))
			}
			for _, r := range src.to("delivery-events-dead-letter") {
				all = append(all, string(r.Headers[records.HeaderReason]))
			}
			slices.Sort(all)
			return all
		}
		var single, split []fakeRecord
		for _, e := range events {
			single = append(single, fakeRecord{value: []byte(e)}.arriving(1e6))
		}
		for rest := events; len(rest) > 0; {
			n := rapid.IntRange(1, len(rest)).Draw(t, "in one record")
			list := "[" + strings.Join(rest[:n], ",") + "]"
			if rapid.Bool().Draw(t, "in an object") {
				list = `{"events":` + list + `}`
			}
			split = append(split, fakeRecord{value: []byte(list)}.arriving(1e6))
			rest = rest[n:]
		}
		require.Equal(t, republished(single), republished(split))
	})
}

// A fetched batch may be many times the size of its events, so they must not refer to it.
func TestNormalizeCopiesEventsOutOfTheFetchedRecord(t *testing.T) {
	event := wire("a", "CREATED", 1, "order_id", "O-1")
	want := string(event.value)
	src := newSource(t, event)
	src.assign()
	src.consume(1)
	clear(event.value)
	src.endEpoch()
	src.commit()

	require.JSONEq(t, want, string(src.to("delivery-events")[0].Value))
}

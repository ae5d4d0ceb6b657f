package input_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func profile(t testing.TB, text string) *input.Profile {
	t.Helper()
	p, err := input.ParseProfile([]byte(text))
	require.NoError(t, err)
	return p
}

// acme is a profile with everything in it.
const acme = `
name: acme
lifecycle:
  - {name: NEW, labels: {ko: 접수, en: New}}
  - name: GONE
    terminal: true
aliases:
  배달완료: GONE
  10: NEW
event:
  delivery_id: data.id
  status: [data.state, state]
  occurred_at: data.at
  sequence: data.version
  event_id: id
  order_id: data.orders.0
  store_id: data.orders.-1
  region: data.a\.b
  service: carrier
  zone: "+09:00"
  only: {type: [changed, 7]}
`

// A value is read from its mapped path, for any lifecycle, paths and event.
func TestPropertyAMappedEventIsReadFromItsPaths(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		names := rapid.SliceOfNDistinct(rapid.StringMatching(`[A-Z][A-Z0-9_]{0,6}`), 1, 6, rapid.ID).Filter(func(names []string) bool {
			for _, n := range names {
				if n == model.UnknownName || n == model.AbandonedName {
					return false
				}
			}
			return true
		}).Draw(t, "names")
		var text strings.Builder
		text.WriteString("name: random\nlifecycle:\n")
		for _, name := range names {
			fmt.Fprintf(&text, "  - {name: %q, terminal: %t}\n", name, rapid.Bool().Draw(t, "terminal"))
		}
		text.WriteString("aliases:\n")
		aliases := rapid.SliceOfNDistinct(rapid.StringMatching(`[a-z가-힣]{1,5}`), 1, 4, rapid.ID).Draw(t, "aliases")
		bySentName := map[string]string{}
		for _, alias := range aliases {
			bySentName[alias] = rapid.SampledFrom(names).Draw(t, "means")
			fmt.Fprintf(&text, "  %q: %s\n", alias, bySentName[alias])
		}
		for _, name := range names {
			bySentName[name] = name
		}

		// The keys of a level are never those of another, so that no path ends
		// where another one goes on.
		at := map[string][]string{}
		taken := map[string]bool{}
		text.WriteString("event:\n")
		for _, field := range []string{"delivery_id", "status", "occurred_at", "sequence", "event_id", "order_id", "store_id", "region", "service"} {
			path := rapid.Custom(func(t *rapid.T) []string {
				depth := rapid.IntRange(1, 3).Draw(t, "depth")
				var path []string
				for level := range depth {
					last := map[bool]string{true: "v", false: "n"}[level == depth-1]
					path = append(path, last+strconv.Itoa(level)+rapid.StringMatching(`[a-z.*@가-힣]{1,3}`).Draw(t, "key"))
				}
				return path
			}).Filter(func(path []string) bool { return !taken[strings.Join(path, "\x00")] }).Draw(t, field)
			taken[strings.Join(path, "\x00")] = true
			at[field] = path
			var escaped []string
			for _, name := range path {
				escaped = append(escaped, strings.NewReplacer(".", `\.`, "*", `\*`, "@", `\@`).Replace(name))
			}
			fmt.Fprintf(&text, "  %s: [%q, never.there]\n", field, strings.Join(escaped, "."))
		}
		p, err := input.ParseProfile([]byte(text.String()))
		if err != nil {
			t.Fatalf("%v\n%s", err, text.String())
		}

		value := map[string]any{}
		put := func(field string, v any) {
			into := value
			path := at[field]
			for _, name := range path[:len(path)-1] {
				if into[name] == nil {
					into[name] = map[string]any{}
				}
				into, _ = into[name].(map[string]any)
			}
			into[path[len(path)-1]] = v
		}
		known := slices.Concat(names, aliases, []string{"NOBODY KNOWS"})
		sent := rapid.SampledFrom(known).Draw(t, "sent")
		want := model.Event{
			DeliveryID: strconv.Itoa(rapid.IntRange(1, 1<<50).Draw(t, "id")),
			EventID:    rapid.StringMatching(`[a-z0-9가-힣-]{0,12}`).Draw(t, "event"),
			OccurredAt: rapid.Int64Range(input.MinEventTime, 4e18).Draw(t, "at"),
			Sequence:   rapid.Int64().Draw(t, "sequence"),
			Sequenced:  true,
		}
		want.Status, _ = p.Lifecycle().Lookup(bySentName[sent])
		if bySentName[sent] != sent {
			want.RawStatus = sent
		}
		for a := range want.Dimensions {
			want.Dimensions[a] = rapid.StringMatching(`[a-zA-Z가-힣 ]{0,8}`).Draw(t, "attribute")
			put(model.Dimension(a).String(), want.Dimensions[a])
		}
		want.Hash = p.Lifecycle().HashEvent(&want)
		if rapid.Bool().Draw(t, "numeric") {
			put("delivery_id", json.Number(want.DeliveryID))
		} else {
			put("delivery_id", want.DeliveryID)
		}
		put("status", sent)
		put("occurred_at", time.Unix(0, want.OccurredAt).UTC().Format(time.RFC3339Nano))
		put("sequence", want.Sequence)
		put("event_id", want.EventID)
		body, err := json.Marshal(value)
		require.NoError(t, err)

		for _, format := range []string{input.FormatNative, input.FormatAuto} {
			d, err := p.NewDecoder(format)
			require.NoError(t, err)
			var out input.Decoded
			d.Decode(&input.Record{Key: want.DeliveryID, Value: body}, &out)
			require.Equal(t, input.Decoded{Event: want}, out, "%s\n%s", text.String(), body)
			id, ok := d.DeliveryID(body)
			require.True(t, ok)
			require.Equal(t, want.DeliveryID, id)
		}
	})
}

func TestMappedFields(t *testing.T) {
	p := profile(t, acme)
	nanos := func(s string) int64 {
		at, err := time.Parse(time.RFC3339Nano, s)
		require.NoError(t, err)
		return at.UnixNano()
	}
	minimal := model.Event{DeliveryID: "7", Status: 1, OccurredAt: nanos("2026-11-30T01:00:00Z")}
	change := func(f func(*model.Event)) model.Event {
		e := minimal
		f(&e)
		return e
	}
	for _, test := range []struct {
		name, value string
		want        model.Event
	}{
		{"least", `{"data":{"id":"7","state":"NEW","at":"2026-11-30T10:00:00+09:00"}}`, minimal},
		{"integers as IDs and status", `{"id":1e0,"id":12,"data":{"id":7,"state":10,"at":1796000400,"orders":[5,"x",99]}}`, change(func(e *model.Event) {
			e.EventID, e.RawStatus = "12", "10"
			e.Dimensions[model.OrderID], e.Dimensions[model.StoreID] = "5", "99"
		})},
		{"an integer beyond 64 bits", `{"data":{"id":"7","state":"NEW","at":1796000400},"id":123456789012345678901234567890}`, change(func(e *model.Event) {
			e.EventID = "123456789012345678901234567890"
		})},
		{"an empty array", `{"data":{"id":"7","state":"NEW","at":1796000400,"orders":[]}}`, minimal},
		{"one element", `{"data":{"id":"7","state":"NEW","at":1796000400,"orders":[[],"x"]},"data":{"id":"7","state":"NEW","at":1796000400,"orders":["x"]}}`, change(func(e *model.Event) {
			e.Dimensions[model.OrderID], e.Dimensions[model.StoreID] = "x", "x"
		})},
		{"second path", `{"state":"GONE","data":{"id":"7","at":1796000400,"state":null}}`, change(func(e *model.Event) { e.Status = 2 })},
		{"first path first", `{"state":"GONE","data":{"id":"7","at":1796000400,"state":"NEW"}}`, minimal},
		{"the last of two keys", `{"data":{"id":"6"},"data":{"id":"5","id":"7","state":"NEW","at":1796000400}}`, minimal},
		{"a dot in a key", `{"data":{"id":"7","state":"NEW","at":1796000400,"a.b":"seoul","a":{"b":"no"}}}`, change(func(e *model.Event) {
			e.Dimensions[model.Region] = "seoul"
		})},
		{"an alias", `{"data":{"id":"7","state":"배달완료","at":1796000400}}`, change(func(e *model.Event) { e.Status, e.RawStatus = 2, "배달완료" })},
		{"the zone of the profile", `{"data":{"id":"7","state":"NEW","at":"2026-11-30T10:00:00"}}`, minimal},
		{"a space before the hour", `{"data":{"id":"7","state":"NEW","at":"2026-11-30 10:00:00.000"}}`, minimal},
		{"its own zone", `{"data":{"id":"7","state":"NEW","at":"2026-11-30 01:00:00Z"}}`, minimal},
		{"a native event's fields say nothing", `{"delivery_id":"8","status":"GONE","occurred_at":"2026-11-30T10:00:00Z","sequence":3,"region":"x","data":{"id":"7","state":"NEW","at":1796000400}}`, minimal},
		{"a payload of its own", `{"payload":{"state":"GONE"},"data":{"id":"7","state":"NEW","at":1796000400}}`, minimal},
		{"a wanted type", `{"type":"changed","data":{"id":"7","state":"NEW","at":1796000400}}`, minimal},
		{"a wanted type that is a number", `{"type":7,"data":{"id":"7","state":"NEW","at":1796000400}}`, minimal},
		{"in a string", quoteJSON(`{"data":{"id":"7","state":"NEW","at":1796000400}}`), minimal},
		{
			"in an envelope that knows the rest", `{"payload":{"data":{"id":"7","state":"NEW"}},"occurredAt":1796000400000,"eventId":"e","sequence":2,"status":"GONE","region":"x"}`,
			change(func(e *model.Event) { e.EventID, e.Sequence, e.Sequenced = "e", 2, true }),
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			test.want.Hash = p.Lifecycle().HashEvent(&test.want)
			require.Equal(t, input.Decoded{Event: test.want}, decodeAs(t, p, input.FormatAuto, "7", test.value))
		})
	}
}

func TestRejectedMappedEvents(t *testing.T) {
	const noID = `delivery_id is missing: the profile expects it at data.id; if the record key is the delivery ID, ` +
		`set "delivery_id: $key" under "event" in the profile`
	p := profile(t, acme)
	for _, test := range []struct {
		name, members string // beside the wanted type
		reason        model.Reason
		detail        string
	}{
		{"no ID", `"data":{"state":"NEW","at":1796000400}`, model.MissingField, noID},
		{"nothing", `"data":{}`, model.MissingField, noID},
		{"a native event", strings.Trim(nativeEvent, "{}"), model.MissingField, noID},
		{"an empty object in a text", `"data":"{}"`, model.MissingField, noID},
		{"a fraction as an ID", `"data":{"id":7.5,"state":"NEW","at":1796000400}`, model.WrongType, "delivery_id is a number, not a string"},
		{"a truth as an ID", `"data":{"id":true,"state":"NEW","at":1796000400}`, model.WrongType, "delivery_id is a boolean, not a string"},
		{"an object as a status", `"data":{"id":"7","state":{},"at":1796000400}`, model.WrongType, "status is an object, not a string"},
		{"another key", `"data":{"id":"8","state":"NEW","at":1796000400}`, model.KeyMismatch, `record key "7" is not the delivery_id "8": ` +
			"have the producer use the delivery ID as the record key (console producer: parse.key=true)"},
		{"a word as a sequence", `"data":{"id":"7","state":"NEW","at":1796000400,"version":"four"}`, model.WrongType, `sequence "four" is not an integer`},
		{
			"half an event beside a payload", `"data":{"id":"7","at":1796000400},"payload":{"data":{"id":"7","state":"GONE"}}`,
			model.MissingField, "status is missing: the profile expects it at data.state, else state",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := decodeAs(t, p, input.FormatAuto, "7", `{"type":"changed",`+test.members+`}`)
			require.Equal(t, input.Decoded{Outcome: input.IsRejected, Reason: test.reason, Detail: test.detail, RejectedUpdate: got.RejectedUpdate}, got)
		})
	}
}

func TestARecordThatIsNoEventAndLacksTheFieldOfOnlyIsIgnored(t *testing.T) {
	p := profile(t, acme)
	for _, value := range []string{`{"data":{"state":"NEW","at":1796000400}}`, `{}`, nativeEvent, `{"data":"{}"}`, `[]`} {
		require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, decodeAs(t, p, input.FormatAuto, "7", value), value)
	}
}

func TestMappedNumbersMayBeQuotedOrHaveAZeroFraction(t *testing.T) {
	out := decodeAs(t, profile(t, acme), input.FormatAuto, "7", `{"data":{"id":7.0,"state":"NEW","at":"1796000400","version":"4"}}`)
	require.Equal(t, "7", out.Event.DeliveryID, out.Detail)
	require.Equal(t, int64(1796000400_000_000_000), out.Event.OccurredAt)
	require.Equal(t, int64(4), out.Event.Sequence)
}

// A filtered record is ignored, even if it has a payload like an outbox record.
func TestUnwantedTypesAreIgnored(t *testing.T) {
	p := profile(t, acme)
	for _, value := range []string{
		`{"type":"moved","data":{}}`, `{"type":"moved","payload":{"lat":1}}`, `{"type":"moved","payload":"far"}`, `{"type":"moved","payload":7}`,
		`{"type":"moved","payload":{"type":"changed","lat":1}}`, `{"schema":{},"payload":{"type":"moved","payload":{"lat":1}}}`,
		change("c", "null", `{"id":"e-1","aggregateid":"7","type":"moved","payload":"{\"lat\":1}"}`),
	} {
		require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, decodeAs(t, p, input.FormatAuto, "7", value), value)
	}
	event := `{"type":"changed","data":{"id":"7","state":"NEW","at":1796000400}}`
	for _, value := range []string{
		`{"type":"DeliveryChanged","payload":` + event + `}`,
		change("c", "null", `{"id":"e-1","aggregateid":"7","type":"DeliveryChanged","payload":`+quoteJSON(event)+`}`),
	} {
		out := decodeAs(t, p, input.FormatAuto, "7", value)
		require.Equal(t, input.IsEvent, out.Outcome, "an outbox has types of its own: %s", out.Detail)
	}
	require.Equal(t, model.MissingField, decodeAs(t, p, input.FormatAuto, "7", `{"type":"changed","payload":{"lat":1}}`).Reason)
}

// The paths of a mapping begin in the data of a CloudEvent, also where they would
// find something around it.
func TestAMappingIsForTheDataOfACloudEvent(t *testing.T) {
	p := profile(t, "name: x\nevent: {delivery_id: id, status: type, occurred_at: updated_at}\n")
	data := `{"id":"D-1","type":"ASSIGNED","updated_at":1773453702123456}`
	want := outboxEvent(func(e *model.Event) { e.Dimensions[model.OrderID] = "" })
	for _, format := range []string{input.FormatAuto, input.FormatCloudEvents} {
		for _, member := range []string{`"data":` + data, `"data_base64":"` + base64.StdEncoding.EncodeToString([]byte(data)) + `"`} {
			require.Equal(t, input.Decoded{Event: want}, decodeAs(t, p, format, "D-1", cloud(member)), "%s, %s", format, member)
		}
	}
	without := decodeAs(t, p, input.FormatAuto, "e-1", `{"specversion":"1.0","id":"e-1","source":"/s","type":"ASSIGNED","updated_at":1773453702}`)
	require.Equal(t, "e-1", without.Event.DeliveryID, "there is nothing inside")
}

func TestATimeWithoutZoneNeedsAProfileThatNamesOne(t *testing.T) {
	const body = `{"data":{"id":"7","state":"NEW","at":"2026-11-30T10:00:00"}}`
	none := profile(t, strings.Replace(acme, `  zone: "+09:00"`, "", 1))
	require.Equal(t, model.InvalidTime, decodeAs(t, none, input.FormatAuto, "7", body).Reason)
	west := profile(t, strings.Replace(acme, "+09:00", "-03:30", 1))
	require.Equal(t, time.Date(2026, 11, 30, 13, 30, 0, 0, time.UTC).UnixNano(), decodeAs(t, west, input.FormatAuto, "7", body).Event.OccurredAt)
}

// A source of a deployment whose lifecycle is another.
func TestASourceOnlyMaps(t *testing.T) {
	source := profile(t, `
name: source
lifecycle: [{name: ASSIGNED}, {name: ON_A_BOAT}, {name: DELIVERED}]
aliases: {assigned: ASSIGNED, at_sea: ON_A_BOAT, done: DELIVERED, IN_TRANSIT: ASSIGNED, 배차완료: DELIVERED}
event: {delivery_id: id, status: s, occurred_at: at}
`)
	deployment := builtin(t, "korean").Lifecycle()
	d, err := source.NewSourceDecoder(input.FormatAuto, deployment)
	require.NoError(t, err)
	for sent, want := range map[string][2]string{
		"assigned":   {"ASSIGNED", ""},             // the source's alias of a name that the deployment has
		"done":       {"DELIVERED", ""},            // terminal, as the deployment says
		"배차완료":       {"ASSIGNED", "배차완료"},         // the deployment's aliases take precedence
		"IN_TRANSIT": {"DELIVERING", "IN_TRANSIT"}, // as above
		"CREATED":    {"CREATED", ""},
		"at_sea":     {"UNKNOWN", "at_sea"}, // the deployment has no such status
		"ON_A_BOAT":  {"UNKNOWN", "ON_A_BOAT"},
		"?":          {"UNKNOWN", "?"},
	} {
		var out input.Decoded
		d.Decode(&input.Record{Key: "7", Value: []byte(`{"id":7,"at":1796000400,"s":` + quoteJSON(sent) + `}`)}, &out)
		require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
		require.Equal(t, want, [2]string{deployment.Name(out.Event.Status), out.Event.RawStatus}, sent)

		// Republished as a native event it says the same in the deployment.
		again := decodeAs(t, builtin(t, "korean"), input.FormatNative, "7", string(input.EncodeNative(&out.Event, deployment)))
		require.Equal(t, out, again)
	}
}

// Decoding with a mapping never panics, returns only valid outcomes, and round-trips through native
// JSON.
func FuzzDecodeMapped(f *testing.F) {
	f.Add("7", []byte(`{"type":"changed","data":{"id":7,"state":10,"at":"2026-11-30 10:00:00","orders":[5,"x",99]}}`))
	f.Add("7", []byte(`{"payload":{"data":{"id":"7","state":"NEW"}},"occurredAt":1796000400000,"eventId":"e","sequence":2}`))
	f.Add("", []byte(`{"data":[{"id":1}],"state":{"data":[]}}`))
	f.Add("7", []byte(change("c", "null", `{"id":5,"aggregateid":7,"timestamp":1796000400,"payload":{"data":{"state":"NEW"}}}`)))
	f.Add("7", []byte(cloud(`"data":{"data":{"id":"7","state":"NEW"}}`)))
	p := profile(f, acme)
	l := p.Lifecycle()
	native, err := input.NewDecoder(input.FormatNative, l)
	require.NoError(f, err)
	f.Fuzz(func(t *testing.T, key string, value []byte) {
		for _, format := range input.Formats() {
			d, err := p.NewDecoder(format)
			require.NoError(t, err)
			var out input.Decoded
			d.Decode(&input.Record{Key: key, Value: value}, &out)
			switch out.Outcome {
			case input.IsEvent:
				var again input.Decoded
				native.Decode(&input.Record{Key: out.Event.DeliveryID, Value: input.EncodeNative(&out.Event, l)}, &again)
				require.Equal(t, out, again)
			case input.IsIgnored:
				require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, out)
			case input.IsRejected:
				require.Contains(t, model.Reasons(), out.Reason)
				require.NotEmpty(t, out.Detail)
			}
		}
	})
}

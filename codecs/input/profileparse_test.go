package input_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func TestAProfileReportsAllErrorsAtOnce(t *testing.T) {
	const head = "name: x\n"
	const event = "event: {delivery_id: a, status: b, occurred_at: c}\n"
	for _, test := range []struct {
		name, text string
		want       []string
	}{
		{"nothing", "", []string{"profile is empty"}},
		{"only a comment", "# x\n", []string{"profile is empty"}},
		{"no YAML", "name: [", []string{"line 1: invalid YAML: did not find expected node content"}},
		{"a tab", "name: x\nevent:\n\tzone: Z\n", []string{"line 3: invalid YAML: the line is indented with a tab; use spaces"}},
		{"a no-break space", "name:\u00a0x\naliases: {a: CREATED}\n", []string{"line 1: invalid YAML: the line contains a no-break space (U+00A0); replace it with a regular space"}},
		{"copied from a page", "```yaml\nname: x\n```\n", []string{"line 1: invalid YAML: the line is a Markdown code fence; remove it"}},
		{"another encoding", "name: x\naliases: {\xb9\xe8\xb4\xde: CREATED}\n", []string{"line 2: invalid YAML: the line is not UTF-8; save the file as UTF-8"}},
		{"a list", "- name: x\n", []string{"line 1: the profile is a list, not a mapping"}},
		{"two documents", head + event + "---\nname: y\n", []string{"line 3: a second YAML document begins here; a profile must be a single document"}},
		{"says nothing", head, []string{"line 1: profile defines nothing: add lifecycle, aliases or event"}},
		{"no name", event, []string{"line 1: name is missing"}},
		{"unknown keys", "name: X!\ncolour: red\n" + event, []string{
			`line 1: name "X!" is not 1 to 64 characters of [a-z][a-z0-9-]*`,
			`line 2: unknown key "colour"; a profile has name, extends, lifecycle, aliases, final, protect, failed_attempts, successful, returns, dimension_labels, delivery_url, attributes, attribute_labels and event`,
		}},
		{"a key twice", head + head + event, []string{"line 2: name of the profile is already defined on line 1"}},
		{"lifecycle and aliases", `name: {}
lifecycle:
  - name: NEW
    rank: 1
  - name: new
    terminal: perhaps
    labels: {english: New, ko: ""}
  - NEW
  - {terminal: true}
  - {name: UNKNOWN}
  - {name: NEW, aliases: [a]}
aliases:
  a: GONE
  b: UNKNOWN
  c: ABANDONED
  NEW: new
  d: [NEW]
  d: NEW
`, []string{
			"line 1: name is a mapping, not a string",
			`line 4: unknown key "rank"; a status has name, terminal, final, successful and labels`,
			`line 5: status name "new" is not 1 to 256 bytes of [A-Z][A-Z0-9_]*`,
			"line 6: terminal is not true or false",
			`line 7: "english" is not a language code such as ko or en`,
			"line 7: label ko is empty, not a string",
			"line 8: a status is a scalar, not a mapping such as {name: CREATED}",
			"line 9: a status has no name",
			"line 10: status UNKNOWN is part of every lifecycle and cannot be defined",
			`line 11: aliases belong at the top level of the profile, as "name in the event: STATUS"`,
			"line 11: status NEW is defined twice",
			"line 13: alias a maps to GONE, which is not a status of the lifecycle",
			"line 14: alias b maps to UNKNOWN, which is already the default for unlisted names",
			"line 15: alias c maps to ABANDONED, which producers cannot send",
			"line 16: alias NEW of new is the name of a status",
			"line 17: alias d is a list, not a string",
			"line 18: d of aliases is already defined on line 17",
		}},
		{"empty lifecycle", head + "lifecycle: []\n", []string{"line 2: lifecycle has no statuses"}},
		{"no lifecycle", head + "lifecycle: {NEW: 1}\n", []string{"line 2: lifecycle is a mapping, not a list of statuses in rank order"}},
		{"an alias of a built-in status twice", head + "aliases: {IN_TRANSIT: CREATED}\n", []string{
			"line 2: alias IN_TRANSIT of DELIVERING is already an alias of CREATED",
		}},
		{"no event", head + "event: delivery_id\n", []string{"line 2: event is a scalar, not a mapping of fields to paths"}},
		{"event", `name: x
event:
  delivery_id: data.@this.id
  status: [a..b, "c|d", []]
  occurred_at:
  sequence: a[0]
  event_id: '$.id'
  region: 'a\'
  service: ''
  store_id: []
  courier: x
  zone: Asia/Soul
  only:
    a.#.b: [x]
    type: {}
`, []string{
			`line 3: delivery_id: path "data.@this.id" contains '@': a path is a dot-separated list of names, as in data.items.0.id; escape the character with a backslash to use it in a name`,
			`line 4: status is a list, not a string`,
			`line 4: status: path "a..b" has an empty segment`,
			`line 4: status: path "c|d" contains '|': a path is a dot-separated list of names, as in data.items.0.id; escape the character with a backslash to use it in a name`,
			`line 5: occurred_at is empty, not a string`,
			`line 6: sequence: path "a[0]" contains '[': a path is a dot-separated list of names, as in data.items.0.id; escape the character with a backslash to use it in a name`,
			`line 7: event_id: path "$.id" starts with "$", which is not $key, $header, $topic, $cloudevent or $value: a path is a dot-separated list of names, as in data.items.0.id; escape a dollar sign with a backslash to use it in a name`,
			`line 8: region: path "a\\" ends in a backslash`,
			`line 9: service is empty, not a string`,
			`line 10: store_id is an empty list`,
			`line 11: unknown key "courier"; an event has delivery_id, status, occurred_at, sequence, event_id, order_id, store_id, region, service, promised_by, starts_at, closed_at, zone, dates, unix_times, events, deleted, removed, only and except`,
			`line 12: zone "Asia/Soul" is neither a name such as Asia/Seoul nor a UTC offset such as "+09:00" or Z, nor $event`,
			`line 14: only: path "a.#.b" contains '#': a path is a dot-separated list of names, as in data.items.0.id; escape the character with a backslash to use it in a name`,
			`line 15: only type is a mapping, not a string`,
		}},
		{"an event without its fields", head + "event: {event_id: x}\n", []string{
			"line 2: event has no path for delivery_id",
			"line 2: event has no path for status",
			"line 2: event has no path for occurred_at",
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			p, err := input.ParseProfile([]byte(test.text))
			require.Nil(t, p)
			require.Error(t, err)
			require.Equal(t, test.want, strings.Split(err.Error(), "\n"))
		})
	}
}

func TestDescribeShowsAllOfAProfile(t *testing.T) {
	p := profile(t, acme)
	require.Equal(t, []string{
		"profile acme, lifecycle " + p.Lifecycle().Version(),
		"  status 0 UNKNOWN",
		"  status 1 NEW, also 10",
		"  status 2 GONE, terminal, successful, also 배달완료",
		"  status 3 ABANDONED, terminal",
		"  delivery_id at data.id",
		"  status at data.state, else state",
		"  occurred_at at data.at",
		"  sequence at data.version",
		"  event_id at id",
		"  order_id at data.orders.0",
		"  store_id at data.orders.-1",
		`  region at data.a\.b`,
		"  service at carrier",
		"  times without zone are of zone +09:00",
		`  only with "changed" or "7" at type`,
	}, p.Describe())
	require.Equal(t, map[string]string{"ko": "접수", "en": "New"}, p.Lifecycle().Info(1).Labels)

	first := profile(t, "name: x\nevent: {delivery_id: data.0.id, status: data.0.state, occurred_at: data.0.at}\n").Describe()
	require.Equal(t, `  only the first event of the list at data is read: to read all, set "events: data" and make the paths relative to it`, first[len(first)-1])
	other := profile(t, "name: x\nevent: {delivery_id: id, status: data.0.state, occurred_at: data.0.at}\n").Describe()
	require.Equal(t, "  occurred_at at data.0.at", other[len(other)-1])

	onlyNames := profile(t, "name: x\naliases: {go: CREATED}\n")
	require.False(t, onlyNames.Maps())
	require.Contains(t, onlyNames.Describe(), "  events use the native format")
	onlyPaths := profile(t, "name: x\nevent: {delivery_id: a, status: b, occurred_at: c}\n")
	require.True(t, onlyPaths.Maps())
	require.Equal(t, model.BuiltinLifecycle().Version(), onlyPaths.Lifecycle().Version())
}

// A replica that reads events from other places must not work on the same table.
func TestMappingHashChangesWithThePaths(t *testing.T) {
	mapping := func(text string) string {
		d, err := profile(t, text).NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		return d.Mapping()
	}
	const event = "event: {delivery_id: a, status: b, occurred_at: c"
	base := mapping("name: x\n" + event + "}")
	require.Regexp(t, "^[0-9a-f]{16}$", base)
	require.Equal(t, base, mapping("name: y\nlifecycle: [{name: A}]\nevent: {status: b, delivery_id: [a], occurred_at: c}"))
	require.Equal(t, base, mapping("name: x\n"+event+", except: {kind: []}}"), "an empty list ignores no record")
	_, err := input.ParseProfile([]byte("name: x\n" + event + ", only: {kind: []}}"))
	require.ErrorContains(t, err, "only kind is an empty list", "that list would ignore every record")
	require.Empty(t, mapping("name: x\nlifecycle: [{name: A}]"))
	seen := map[string]string{base: ""}
	for _, more := range []string{
		", region: d", ", service: d", `, region: 'd\.e'`, ", region: d.e", ", region: [d, e]", `, zone: "+09:00"`, ", zone: Z",
		", only: {d: e}", ", only: {d: [e, f]}", `, only: {d: 'e" or "f'}`, ", only: {e: d}",
	} {
		version := mapping("name: x\n" + event + more + "}")
		require.NotContains(t, seen, version, more)
		seen[version] = more
	}
}

func FuzzParseProfile(f *testing.F) {
	f.Add([]byte(acme))
	f.Add([]byte("a: &a [*a]\nlifecycle: *a\n"))
	f.Add([]byte("lifecycle: &l\n  - &s {name: A, labels: *s}\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		p, err := input.ParseProfile(text)
		if err != nil {
			require.NotEmpty(t, err.Error())
			return
		}
		require.NotNil(t, p.Lifecycle())
		require.NotEmpty(t, p.Describe())
	})
}

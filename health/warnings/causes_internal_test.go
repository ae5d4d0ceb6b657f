package warnings

import (
	"cmp"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"deliverystat/health/comparison"
	"deliverystat/model"
)

// documented is a row of a table of warnings in the manual.
type documented struct {
	recorded, rereadEnds bool
}

var (
	quoted     = regexp.MustCompile("`([a-z_]+)`")
	warningRow = regexp.MustCompile("(?m)^\\| `([a-z_]+)`(?: \\(([^)]*)\\))? \\|.*\\|(.*)\\|$")
)

func nameOf(kind string, reason model.Cause) string { return kind + "/" + string(reason) }

func readPage(t *testing.T, path string) string {
	t.Helper()
	page, err := os.ReadFile("../../" + path)
	require.NoError(t, err)
	return string(page)
}

// section returns the text between two marks of a page.
func section(t *testing.T, page, from, to string) string {
	t.Helper()
	_, rest, found := strings.Cut(page, from)
	require.True(t, found, from)
	text, _, found := strings.Cut(rest, to)
	require.True(t, found, to)
	return text
}

func addRows(all map[string]documented, table string, recorded bool) {
	for _, row := range warningRow.FindAllStringSubmatch(table, -1) {
		reasons := quoted.FindAllStringSubmatch(row[2], -1)
		if len(reasons) == 0 {
			reasons = [][]string{{"", ""}}
		}
		for _, reason := range reasons {
			all[nameOf(row[1], model.Cause(reason[1]))] = documented{recorded, regexp.MustCompile("`reread`[^ ]*, which ends the warning").MatchString(row[3])}
		}
	}
}

func TestTheManualAndTheAPIDescribeEachCause(t *testing.T) {
	want := map[string]documented{}
	var types, reasons []string
	for _, c := range causes {
		require.NotContains(t, want, nameOf(c.Type, c.Reason), "it has two rows")
		want[nameOf(c.Type, c.Reason)] = documented{c.Expiry <= Never, c.Repair != NoReread}
		types, reasons = append(types, c.Type), append(reasons, string(c.Reason))
	}

	t.Run("manual", func(t *testing.T) {
		page, got := readPage(t, "docs/reference/warnings.md"), map[string]documented{}
		addRows(got, readPage(t, "docs/reference/upgrade-notes.md"), true) // it has those that only a migrated table has
		addRows(got, section(t, page, "**Recorded warnings**", "**Conditions**"), true)
		addRows(got, section(t, page, "**Conditions**", "\n## "), false)
		require.Contains(t, page, "**`"+TooManyValues+"`**")
		got[nameOf(TooManyValues, "")] = documented{}
		require.Equal(t, want, got)

		exceptions := section(t, page, "a recorded warning expires", "\n`verify`")
		for _, c := range causes {
			require.Equal(t, c.Expiry == Never, strings.Contains(exceptions, "`"+string(c.Reason)+"` never expires"), c.Reason)
			require.Equal(t, c.Expiry == WithEndings, strings.Contains(exceptions, "`"+string(c.Reason)+"` lasts `--remember-endings` longer"), c.Reason)
		}
	})

	t.Run("openapi.yaml", func(t *testing.T) {
		var api struct {
			Components struct{ Schemas map[string]yaml.Node }
		}
		require.NoError(t, yaml.Unmarshal([]byte(readPage(t, "api/openapi.yaml")), &api))
		var schema struct {
			Items struct {
				Properties map[string]struct{ Description string }
			}
		}
		node := api.Components.Schemas["Warnings"]
		require.NoError(t, node.Decode(&schema))
		named := func(pattern *regexp.Regexp, property string) (names []string) {
			for _, match := range pattern.FindAllStringSubmatch(schema.Items.Properties[property].Description, -1) {
				names = append(names, match[1])
			}
			return names
		}
		slices.Sort(types)
		require.ElementsMatch(t, slices.Compact(types), named(regexp.MustCompile("`([a-z_]+)`:"), "type"))
		require.ElementsMatch(t, slices.Compact(slices.Sorted(slices.Values(reasons)))[1:], named(quoted, "reason"))
	})
}

// A name without a value would expand to nothing, and leave a gap in the advice.
func TestEachTextGetsAllItsValues(t *testing.T) {
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	f := &Facts{
		Counts: &model.Counts{
			All:           model.ScopeCounts{Counts: []model.StatusCount{{Status: "UNKNOWN", Live: 5}}},
			Rejections:    []model.Rejection{{Reason: model.AllIgnored}, {Reason: model.Future, Count: 3}},
			Unknown:       []model.UnknownStatus{{Name: "AT_HUB", Live: 5}},
			DifferSince:   now.Add(-time.Hour).UnixNano(),
			ClosedInexact: true,
		},
		Repartitioned: errors.New("partitions were added"), OtherSettings: true, Now: now,
	}
	for _, c := range causes {
		switch {
		case c.Reason == "unread":
		case c.Type == SourceUnavailable, c.Type == SourceUnverified:
			f.Sources = append(f.Sources, model.SourceStatus{Topic: "orders", State: model.SourceState(c.Reason), Partitions: []int32{1}})
		case c.Expiry == WithComparison:
		case c.Expiry <= Never && c.Reason != "":
			f.Counts.Incidents = append(f.Counts.Incidents, model.Incident{Cause: c.Reason, To: 2, Count: 2, At: now.UnixNano(), Field: "region"})
		}
	}
	dead := model.Feed{Last: now.Add(-time.Hour).UnixMilli(), Newest: now.Add(-time.Hour).UnixMilli()}
	for h := range int64(100) {
		dead.Past = append(dead.Past, model.Traffic{Hour: now.Unix()/3600 - 101 + h, Events: 600, Slots: 0xfff})
	}
	f.Counts.Sources, f.Counts.Topics = []string{"orders"}, []model.TopicLedger{{Source: "orders", Feed: dead}}
	all := Of(f)
	all = append(all, OfUnread(&Facts{Counts: f.Counts, Now: now, ReadUntil: func(string) time.Time { return time.Time{} }})...)
	resumed := dead
	resumed.Last, resumed.Newest, resumed.Current = now.UnixMilli(), now.UnixMilli(), now.UnixMilli()
	resumed.Recent = []model.Traffic{{Hour: now.Unix() / 3600, Events: 1, Slots: 1, Last: resumed.Last, Newest: resumed.Last}}
	waiting := model.LastEvents{Sampled: true, Live: 3, Minutes: slices.Repeat([]int64{now.Unix()/60 - 90}, 3)}
	all = append(all, Of(&Facts{Counts: &model.Counts{Topics: []model.TopicLedger{{Feed: resumed}}, LastEvents: []model.LastEvents{waiting}}, Now: now})...)
	for _, r := range []comparison.Record{
		{Result: comparison.Result{Causes: map[string]int64{"missed_event": 3}, LeftOut: 1}},
		{Refusal: &comparison.Refusal{Reason: "the times differ"}},
		{Refusal: &comparison.Refusal{Reason: "the IDs differ", OtherIDs: true}},
	} {
		r.Warning = &comparison.Warning{Lasting: r.Causes}
		all = append(all, Of(&Facts{Counts: &model.Counts{}, Comparison: &r})...)
	}
	for _, c := range causes {
		if c.Expiry == WithRequest || c.Reason == "demo_limit" {
			continue // the tests of the API and of the demo have their texts
		}
		text := strings.NewReplacer("${caution}", "", "${start_over}", "", "${forwarding}", "", "${obstacle}", "").Replace(detailOf(c.Finding, c.Advice)) // sentences that do not apply to these facts
		filled := "^" + regexp.MustCompile(`\\\$\\\{\w+\\\}`).ReplaceAllString(regexp.QuoteMeta(text), ".+") + "$"
		require.True(t, slices.ContainsFunc(all, func(w model.Warning) bool {
			return w.Type == c.Type && (c.Reason == "" || w.Reason == string(c.Reason)) && regexp.MustCompile(filled).MatchString(w.Detail)
		}), "%s is not among %+v", nameOf(c.Type, c.Reason), all)
	}
}

func TestAFindingMayHaveAColon(t *testing.T) {
	w := withText(model.Warning{}, "the profile has deleted: ignore", "correct it", nil)

	require.Equal(t, model.Warning{Finding: "the profile has deleted: ignore", Detail: "the profile has deleted: ignore: correct it"}, w)
}

func TestDeletesWithoutAnIDHaveOneWarning(t *testing.T) {
	for rejected, want := range map[int64][]string{5: {EventsLost}, 9: {EventsRefused, EventsLost}} {
		var types []string
		for _, w := range Of(&Facts{Counts: &model.Counts{
			Rejections: []model.Rejection{{Source: "orders", Reason: model.MissingField, Count: rejected}},
			Incidents:  []model.Incident{{Cause: model.CauseDeleteWithoutID, Source: "orders", To: 20, Count: 5}},
		}}) {
			types = append(types, w.Type)
		}
		require.Equal(t, want, types)
	}
}

// The expected values are those of docs/reference/notifications.md.
func TestTheReachOfEachCause(t *testing.T) {
	exceptions := map[string]Reach{
		"events_skipped/source_removed": AnyRow, "events_ignored": AnyRow, "source_unavailable": AnyRow,
		"source_unverified": AnyRow, "input_repartitioned": AnyRow, "settings_differ": AnyRow,
		"differs_from_database": AnyRow,
		"field_missing":         RowsWithoutField, "unknown_statuses": UnknownRows,
		"events_skipped/demo_limit": NoRow, "closed_inexact": NoRow, "summaries_incomplete": NoRow,
		"before_data": NoRow, "too_many_values": NoRow, "unknown_value": NoRow, "values_left_out": NoRow,
	}
	for _, c := range causes {
		name := nameOf(c.Type, c.Reason)

		require.Equal(t, cmp.Or(exceptions[name], exceptions[c.Type], RowsBefore), c.Reach, name)
	}
}

// The expected values are those of docs/reference/comparison.md.
func TestWhichExportsDisproveEachCause(t *testing.T) {
	for _, c := range causes {
		want := comparison.CoversLittle
		switch {
		case c.Reason == "endings_missing", c.Reason == "source_removed", c.Reason == "demo_limit":
		case c.Type == "events_lost", c.Type == "events_skipped":
			want = comparison.CoversCounts
		case c.Reason == "deliveries_in_doubt":
			want = comparison.CoversTimes
		}

		require.Equal(t, want, c.DisprovedBy, nameOf(c.Type, c.Reason))
	}
}

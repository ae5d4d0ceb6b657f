package referencemodel_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// The expected values follow from docs/how-it-works/counting.md. The allowed lateness is 24 hours.
func TestUnboundedByExample(t *testing.T) {
	t.Parallel()
	lifecycles := processorstest.Lifecycles()
	for _, tt := range []struct {
		name   string
		finals int    // 1: DELIVERED; 2: and CANCELLED
		skew   int    // in hours
		events string // STATUS@hour[/region]
		want   string // STATUS@since[/region]
	}{
		{name: "a repeated terminal status does not close again", events: "CREATED@0/a DELIVERED@1 DELIVERED@120", want: "DELIVERED@1/a"},
		{name: "a reopening ends the stay", events: "DELIVERED@1/a RETURNING@2 DELIVERED@3 DELIVERED@99", want: "DELIVERED@3/a"},
		{name: "another status at the allowed lateness reopens", events: "DELIVERED@1/a RETURNING@25", want: "RETURNING@25/a"},
		{name: "another status after it inherits nothing", events: "DELIVERED@1/a ASSIGNED@26", want: "ASSIGNED@26"},
		{name: "a return after it inherits the region", events: "DELIVERED@1/a RETURNING@26", want: "RETURNING@26/a"},
		{name: "the lateness runs from the first of repeated closings", events: "DELIVERED@1/a DELIVERED@20 FAILED@26", want: "FAILED@26"},
		{name: "a reopening in between joins two deliveries", events: "DELIVERED@1/a RETURNING@2 RETURNED@99", want: "RETURNED@99/a"},
		{name: "a scan after a final status changes nothing", finals: 1, events: "DELIVERED@1/a PICKED_UP@99/b DELIVERED@120", want: "DELIVERED@1/a"},
		{name: "the first status reuses an ID", finals: 1, events: "DELIVERED@1/a CREATED@99 ASSIGNED@100", want: "ASSIGNED@100"},
		{name: "but not within the allowed lateness", finals: 1, events: "DELIVERED@1/a CREATED@25", want: "DELIVERED@1/a"},
		{name: "a final status replaces another", finals: 2, events: "DELIVERED@1/a CANCELLED@99", want: "CANCELLED@99/a"},
		{name: "an event at the time of a start belongs to it", finals: 1, events: "DELIVERED@1/a UNKNOWN@99/b CREATED@99", want: "CREATED@99/b"},
		{name: "an event within the skew does not end the stay", skew: 2, events: "DELIVERED@1 DELIVERING@2 DELIVERED@9", want: "DELIVERED@1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			rules := referencemodel.DefaultRules()
			rules.Lifecycle, rules.TerminalSkew = lifecycles[tt.finals], time.Duration(tt.skew)*time.Hour
			u := referencemodel.NewUnbounded(rules)
			for text := range strings.FieldsSeq(tt.events) {
				e := parseEvent(t, rules.Lifecycle, text)
				u.Add(0, referencemodel.Entry{Timestamp: e.OccurredAt, Event: e})
			}
			d, _ := u.Delivery("d")
			hour := time.Unix(0, d.Since).Sub(processorstest.Start) / time.Hour
			require.Equal(t, tt.want, strings.TrimSuffix(fmt.Sprintf("%s@%d/%s", rules.Lifecycle.Name(d.Status), hour, d.Dimensions[model.Region]), "/"))
			if d.Closed {
				require.Equal(t, d.Since, d.ClosedAt)
			}
		})
	}
}

func parseEvent(t *testing.T, l *model.Lifecycle, text string) *model.Event {
	t.Helper()
	text, region, _ := strings.Cut(text, "/")
	name, at, _ := strings.Cut(text, "@")
	hour, err := strconv.Atoi(at)
	require.NoError(t, err)
	status, ok := l.Lookup(name)
	require.True(t, ok, name)
	e := &model.Event{DeliveryID: "d", Status: status, OccurredAt: processorstest.Start.Add(time.Duration(hour) * time.Hour).UnixNano()}
	e.Dimensions[model.Region] = region
	return e
}

func TestUnboundedDependsOnlyOnTheSetOfEvents(t *testing.T) {
	t.Parallel()
	decoder := newDecoder(t)
	testtier.Check(t, func(t *rapid.T) {
		rules := processorstest.Rules().Draw(t, "rules")
		entries := processorstest.Entries(decoder, processorstest.Records(40).Draw(t, "records"))
		want, got := referencemodel.NewUnbounded(rules), referencemodel.NewUnbounded(rules)
		for _, e := range entries {
			want.Add(0, e)
		}
		for _, e := range rapid.Permutation(append(entries, entries[:len(entries)/2]...)).Draw(t, "permuted") {
			got.Add(0, e)
		}
		require.Equal(t, want.Deliveries(), got.Deliveries())
	})
}

// The rules of eviction lose nothing while no ending expires.
func TestModelCountsAsIfItNeverEvicted(t *testing.T) {
	t.Parallel()
	decoder := newDecoder(t)
	testtier.Check(t, func(t *rapid.T) {
		rules := processorstest.Rules().Draw(t, "rules")
		rules.RememberEndings = 24 * time.Hour
		records := processorstest.Records(60).Draw(t, "records")
		described := processorstest.Describe(records)
		reference, unbounded := referencemodel.New(rules), referencemodel.NewUnbounded(rules)
		for i, e := range processorstest.Entries(decoder, records) {
			require.NotEqual(t, model.TooLate, reference.Apply(e).Reason)
			unbounded.Add(0, e)
			for _, scope := range append(reference.Scopes(), unbounded.Scopes()...) {
				wantLive, wantClosed := unbounded.Counts(scope)
				live, _ := reference.Counts(scope)
				require.Equal(t, wantLive, live, "%q after record %d\n%s", scope, i, described)
				require.Equal(t, wantClosed, reference.ClosedFrom(scope, rules.ClosedSince(reference.StreamTime)), "%q after record %d\n%s", scope, i, described)
			}
		}
	})
}

//go:build e2e

package e2e_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/codecs"
)

const (
	regionFromDepot = "event: {region: depot}"
	regionFromTo    = "event: {region: to}"
	northToSouth    = `,"depot":"north","to":"south"`
	idFromOrder     = "event: {delivery_id: [order, delivery_id], status: status, occurred_at: occurred_at}"
	idFromParcel    = "event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at}"
	hubIsTerminal   = "lifecycle: [{name: CREATED}, {name: AT_HUB, terminal: true}, {name: DELIVERED, terminal: true}]"
	hubIsLive       = "lifecycle: [{name: CREATED}, {name: AT_HUB}, {name: DELIVERED, terminal: true}]"
)

// correction is a wrong profile, the events that it has read, and what a view shows before and after the repair.
type correction struct {
	name          string
	inCI          bool
	withoutSource bool
	version3      bool // the table has no endings until the restart
	wrong, right  string
	write         func(*correcting)
	afterRestart  func(*correcting)
	view          view
	before, after string
	invalid       int64 // events that the right profile rejects too
}

func TestRereadCorrectsWhatAWrongProfileHasCounted(t *testing.T) {
	t.Parallel()
	for _, tt := range slices.Concat(correctedMappings(), correctedLifecycles(), enabledEndings()) {
		t.Run(tt.name, func(t *testing.T) {
			if !tt.inCI {
				beforeRelease(t, "TestRereadCorrectsWhatAWrongProfileHasCounted, with other changes")
			}
			t.Parallel()
			c := newCorrecting(t, !tt.withoutSource)
			if tt.version3 {
				require.NoError(t, c.client.DeleteTopic(t.Context(), c.topic(endingsTopic)))
			}
			c.restartWith(tt.wrong)
			tt.write(c)
			if tt.version3 {
				require.Equal(t, "3", c.semanticsVersion())
				c.recreateEndings()
			} else {
				c.requireView(tt.view, tt.before)
			}

			c.restartWith(tt.right, acceptingChange)
			first, err := c.replica.Counts(t.Context(), "")
			require.NoError(t, err)
			require.Contains(t, typesOf(first.Warnings), profileChanged, "the first response of the ready replica")
			if tt.afterRestart != nil {
				tt.afterRestart(c)
			}
			command := c.prescribed()
			c.reread(command, tt.invalid)

			c.requireCorrected(command, tt.view, tt.after, tt.invalid)
		})
	}
}

func correctedMappings() []correction {
	zone := func(name, wrong string, backlog bool, before string) correction {
		return correction{
			name: name, wrong: `event: {zone: "` + wrong + `"}`, right: `event: {zone: "Z"}`,
			write: func(c *correcting) {
				c.layout, c.backlog = time.DateTime, backlog
				c.send("delivered", 6, "DELIVERED", 20*time.Hour, "")
				c.send("waiting", 4, "CREATED", 10*time.Hour, "")
				c.send("moving", 3, "CREATED", 10*time.Hour, "")
			},
			afterRestart: func(c *correcting) {
				c.send("moving", 3, "PICKED_UP", 2*time.Hour, "")
				c.send("current", 1, "CREATED", 0, "")
			},
			view: view{"stuck=true&promises=true", "[counts.CREATED,counts.PICKED_UP,closed.DELIVERED,stuck_total]"}, before: before, after: "[5,3,6,0]",
		}
	}
	return []correction{
		{
			name: "an attribute from another field", wrong: regionFromDepot, right: regionFromTo,
			write: func(c *correcting) { c.send("P", 24, "CREATED", time.Hour, northToSouth) },
			view:  byRegion, before: `[["north",24]]`, after: `[["south",24]]`,
		},
		{
			name: "an attribute of the input from another field", withoutSource: true, wrong: regionFromDepot, right: regionFromTo,
			write: func(c *correcting) { c.send("P", 24, "CREATED", time.Hour, northToSouth) },
			view:  byRegion, before: `[["north",24]]`, after: `[["south",24]]`,
		},
		{
			name: "a newly mapped attribute", wrong: idFromParcel, right: strings.Replace(idFromParcel, "}", ", region: to}", 1),
			write: func(c *correcting) { c.send("P", 7, "CREATED", time.Hour, northToSouth) },
			view:  byRegion, before: `[["",7]]`, after: `[["south",7]]`,
		},
		zone("times read nine hours early", "+09:00", false, "[7,0,6,7]"),
		zone("times read nine hours late", "-09:00", true, "[7,0,6,0]"), // punctual records would be rejected as future
		{
			name: "another ID", wrong: idFromOrder, right: idFromParcel, write: (*correcting).sendOrdersOfTwoParcels,
			view: view{"", "[live,counts.PICKED_UP,closed.DELIVERED]"}, before: "[6,6,0]", after: "[6,6,6]",
		},
		{
			name: "a removed filter", wrong: "event: {except: {carrier: [partner]}}",
			write: func(c *correcting) {
				c.send("hidden", 7, "CREATED", time.Hour, `,"carrier":"partner"`)
				c.send("own", 2, "CREATED", time.Hour, `,"carrier":"own"`)
			},
			view: liveAndClosed, before: "[2,0]", after: "[9,0]",
		},
		{
			name: "a renamed field beside a record from the future", inCI: true, invalid: 1,
			wrong: idFromParcel, right: strings.Replace(idFromParcel, "status: status", "status: [status, phase]", 1),
			write: func(c *correcting) {
				renamed := c.parcels("renamed", 5, "CREATED", time.Hour, "")
				for i := range renamed {
					renamed[i].Value = bytes.Replace(renamed[i].Value, []byte(`"status"`), []byte(`"phase"`), 1)
				}
				c.produce(slices.Concat(c.parcels("P", 8, "CREATED", time.Hour, ""), c.parcels("future", 1, "CREATED", -35*oneDay, ""), renamed)...)
			},
			view: view{"", "[live,as_of.rejected_events]"}, before: "[8,6]", after: "[13,1]",
		},
	}
}

func (c *correcting) sendOrdersOfTwoParcels() {
	c.send("small", 6, "DELIVERED", 3*time.Hour, `,"order":"O-#"`)
	c.send("large", 6, "PICKED_UP", 2*time.Hour, `,"order":"O-#"`)
}

func correctedLifecycles() []correction {
	hub := func(name string, withoutSource bool, threeDaysAgo func(*correcting)) correction {
		return correction{
			name: name, inCI: withoutSource, withoutSource: withoutSource, wrong: hubIsTerminal, right: hubIsLive,
			write: func(c *correcting) {
				c.send("P", 12, "CREATED", 3*oneDay+time.Hour, "")
				threeDaysAgo(c)
				c.send("recent", 4, "DELIVERED", time.Hour, "")
				c.awaitEvicted("P", 12)
			},
			view: liveAndClosed, before: "[0,4]", after: "[12,4]",
		}
	}
	return []correction{
		{
			name: "an alias of a terminal status", inCI: true, right: "aliases: {SETTLED: DELIVERED}",
			write: func(c *correcting) {
				c.send("P", 8, "DELIVERED", 3*oneDay, "")
				c.send("recent", 3, "DELIVERED", 2*time.Hour, "")
				c.awaitEvicted("P", 8)
				c.send("P", 8, "SETTLED", time.Hour, "")
			},
			view: liveAndClosed, before: "[8,3]", after: "[0,3]",
		},
		{
			name: "a final status", right: "final: [DELIVERED]",
			write: func(c *correcting) {
				c.send("P", 7, "DELIVERED", 2*time.Hour, "")
				c.send("P", 7, "PICKED_UP", time.Hour, "")
			},
			view: liveAndClosed, before: "[7,0]", after: "[0,7]",
		},
		hub("a terminal status made live, partly set by reconcile", false, func(c *correcting) {
			c.send("P", 10, "AT_HUB", 3*oneDay, "")
			at, export := start.Add(-3*oneDay).Format(time.RFC3339), filepath.Join(c.dir, "export.csv")
			require.NoError(c.t, os.WriteFile(export, fmt.Appendf(nil, "delivery_id,status,occurred_at\nP-10,AT_HUB,%s\nP-11,AT_HUB,%[1]s\n", at), 0o600))
			c.mustRun([]string{"reconcile", export}, "--partial", "--apply", "--in-flight=0s", "--as-of="+start.Add(time.Minute-3*oneDay).Format(time.RFC3339))
		}),
		hub("a terminal status made live after the source has expired", false, func(c *correcting) {
			c.send("P", 12, "AT_HUB", 3*oneDay, "")
			for p, end := range c.ends(c.written) {
				require.NoError(c.t, c.client.DeleteRecords(c.t.Context(), c.written, int32(p), end))
			}
		}),
		hub("a terminal status made live without sources", true, func(c *correcting) { c.send("P", 12, "AT_HUB", 3*oneDay, "") }),
	}
}

func enabledEndings() []correction {
	overdue, missed := view{"promises=true", "[live,promises.overdue]"}, start.Format(time.RFC3339)
	older := func(name, field, right string) correction {
		return correction{
			name: name, inCI: right == "", version3: true, right: right,
			write: func(c *correcting) {
				promise := fmt.Sprintf(",%q:%q", field, missed)
				c.send("old", 9, "CREATED", 3*oneDay, promise)
				c.send("closed", 4, "DELIVERED", 2*oneDay, "")
				c.send("old", 9, "PICKED_UP", 2*time.Hour, "")
				c.send("new", 3, "CREATED", time.Hour, promise)
				c.awaitEvicted("closed", 4)
			},
			view: overdue, after: "[12,12]",
		}
	}
	return []correction{
		older("endings enabled after older promises", "promised_by", ""),
		older("endings enabled and promises mapped", "due", "event: {promised_by: due}"),
		{
			name: "endings enabled without sources", version3: true, withoutSource: true,
			write: func(c *correcting) { c.send("P", 30, "CREATED", time.Hour, fmt.Sprintf(`,"promised_by":%q`, missed)) },
			view:  overdue, after: "[30,30]",
		},
	}
}

func TestTheWarningStaysUntilACompleteReread(t *testing.T) {
	t.Parallel()
	c := newCorrecting(t, true)
	c.restartWith(regionFromDepot)
	c.send("old", 20, "CREATED", 5*time.Hour, northToSouth)
	c.send("new", 4, "CREATED", 0, northToSouth)

	c.setProfile(regionFromTo)
	require.Contains(t, c.reread([]string{"reread", "--dry-run"}, 0), "would correct 24 deliveries")
	refused := c.run([]string{"reread"})
	require.Equal(t, 2, refused.ExitCode, "the processors run another profile\n%s%s", refused.Stdout, refused.Stderr)
	require.Zero(t, c.replacements())
	require.Empty(t, c.settled().Warnings)

	c.restartWith(regionFromTo, acceptingChange)
	command := c.prescribed()
	require.NoError(t, c.replica.Kill())
	require.NoError(t, c.replica.WipeDisk())
	c.start()
	require.Equal(t, command, c.prescribed(), "after a restart on an empty disk")

	c.reread(append(slices.Clone(command), "--since="+start.Add(-time.Hour).Format(time.RFC3339)), 0)
	c.requireView(byRegion, `[["north",20],["south",4]]`)
	require.Equal(t, command, c.prescribed(), "after --since")

	c.restartWith(regionFromDepot, acceptingChange)
	require.Equal(t, command, c.prescribed(), "after a rollback of the profile")
	require.Contains(t, c.reread(command, 0), "corrected 4 deliveries")
	c.requireCorrected(command, byRegion, `[["north",24]]`, 0)
}

func TestChangesThatLeaveTheCountsRightRaiseNoWarning(t *testing.T) {
	t.Parallel()
	const (
		mapping   = "event: {region: to, service: carrier}\n"
		lifecycle = "lifecycle: [{name: CREATED}, {name: DELIVERED, terminal: true}]\n"
	)
	c := newCorrecting(t, true)
	profile, live := mapping+lifecycle, int64(0)
	for i, step := range []struct {
		name   string
		change func()
	}{
		{"the first start", func() {}},
		{"labels and comments", func() {
			profile = "# Reviewed.\n" + strings.Replace(profile, "{name: CREATED}", "{name: CREATED, labels: {en: New}}", 1) + "dimension_labels: {region: {en: Area}}\n"
		}},
		{"longer periods", func() {
			c.serving = append(c.serving, "--abandon-after=14d", "--allowed-lateness=48h", "--remember-endings=60d")
		}},
		{"a new source", func() { c.written = c.source("returns", agedPartitions) }},
		{"a new live status", func() {
			profile = strings.Replace(profile, "{name: DELIVERED", "{name: IN_LOCKER}, {name: DELIVERED", 1)
		}},
		{"a dimension that was mapped", func() { c.serving[slices.Index(c.serving, "--dimensions=region")] += ",service" }},
	} {
		step.change()
		c.restartWith(profile)
		// The events pass through every partition after whatever the restart has recorded.
		c.send(fmt.Sprint("P", i), 8, "CREATED", time.Hour, northToSouth+`,"carrier":"bike"`)
		live += 8
		counts := c.settled()
		require.Empty(t, counts.Warnings, step.name)
		require.Equal(t, live, counts.Live, step.name)
	}
	c.requireView(view{"service=bike&region=south", "live"}, "48")
}

// Summaries and a rebuild follow a corrected ID, and the old profile undoes the correction.
func TestACorrectedIDIsRetractedRebuiltAndUndone(t *testing.T) {
	t.Parallel()
	c := newCorrecting(t, true)
	awaitOutcomes := func(order, parcel string) {
		// A transaction becomes visible in one topic after another.
		eventually(t, "the summaries of an order and its parcel", func() (string, bool) {
			summaries := c.summaries()
			last := func(id string) string {
				if n := len(summaries[id]); n > 0 {
					return summaries[id][n-1].Outcome
				}
				return ""
			}
			return fmt.Sprint(summaries), last("S-0") == order && last("single-0") == parcel
		})
	}
	c.restartWith(idFromOrder)
	c.sendOrdersOfTwoParcels()
	c.send("single", 2, "DELIVERED", time.Hour, `,"order":"S-#"`)
	c.requireView(liveAndClosed, "[6,2]")
	awaitOutcomes("DELIVERED", "")

	c.restartWith(idFromParcel, acceptingChange)
	c.reread(c.prescribed(), 0)
	c.requireView(liveAndClosed, "[6,8]")
	awaitOutcomes(codecs.ReopenedName, "DELIVERED")
	explained := c.run([]string{"explain", "O-0"})
	require.Contains(t, explained.Stdout, "replaced", explained.Stderr)
	require.Contains(t, explained.Stdout, "the table agrees")

	rebuilt := newDeployment(t)
	rebuilt.flags = []string{"--sources=" + c.events()}
	rebuilt.createTopics("--partitions=3")
	other := rebuilt.serve("rebuild")
	requireRebuilt := func(want string) {
		eventually(t, "the rebuild has read the old input", func() (string, bool) {
			response, err := other.Get(t.Context(), "/v1/counts")
			if err != nil {
				return err.Error(), false
			}
			return string(response.Body), gjson.GetBytes(response.Body, "[live,closed.DELIVERED,as_of.sources.0.lag_records,as_of.lag_records]").Raw == want
		})
		counts := rebuilt.countsAtEnd(other)
		require.Empty(t, counts.Warnings)
		require.Zero(t, counts.AsOf.RejectedEvents)
		rebuilt.mustRun([]string{"verify"}, "--from=events")
	}
	requireRebuilt("[6,8,0,0]")

	c.restartWith(idFromOrder, acceptingChange)
	command := c.prescribed()
	c.reread(command, 0)
	c.requireCorrected(command, liveAndClosed, "[6,2]", 0)
	awaitOutcomes("DELIVERED", codecs.ReopenedName)
	requireRebuilt("[6,2,0,0]")
}

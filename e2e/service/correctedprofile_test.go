//go:build e2e

package service_test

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

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
	"deliverystat/model"
)

// correction is a wrong profile, the events that it has read, and what a view shows before and after the repair.
type correction struct {
	name          string
	withoutSource bool
	wrong, right  string
	write         func(*scenario.Correcting)
	afterRestart  func(*scenario.Correcting)
	view          scenario.View
	before, after string
	invalid       int64 // events that the right profile rejects too
}

func TestRereadCorrectsWhatAWrongProfileHasCounted(t *testing.T) {
	t.Parallel()
	for _, tt := range slices.Concat(correctedMappings(), correctedLifecycles()) {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			c := scenario.NewCorrecting(t, !tt.withoutSource)
			c.RestartWith(tt.wrong)
			tt.write(c)
			c.RequireView(tt.view, tt.before)

			c.RestartWith(tt.right, scenario.AcceptNewMeaning)
			first, err := c.Replica.Counts(t.Context(), "")
			require.NoError(t, err)
			require.Contains(t, harness.WarningTypes(first.Warnings), scenario.ProfileChanged, "the first response of the ready replica")
			if tt.afterRestart != nil {
				tt.afterRestart(c)
			}
			command := c.PrescribedReread()
			c.Reread(command, tt.invalid)

			c.RequireCorrected(command, tt.view, tt.after, tt.invalid)
		})
	}
}

func correctedMappings() []correction {
	zone := func(name, wrong string, backlog bool, before string) correction {
		return correction{
			name: name, wrong: `event: {zone: "` + wrong + `"}`, right: `event: {zone: "Z"}`,
			write: func(c *scenario.Correcting) {
				c.Layout, c.Backlog = time.DateTime, backlog
				c.Send("delivered", 6, "DELIVERED", 20*time.Hour, "")
				c.Send("waiting", 4, "CREATED", 10*time.Hour, "")
				c.Send("moving", 3, "CREATED", 10*time.Hour, "")
			},
			afterRestart: func(c *scenario.Correcting) {
				c.Send("moving", 3, "PICKED_UP", 2*time.Hour, "")
				c.Send("current", 1, "CREATED", 0, "")
			},
			view: scenario.View{Query: "stuck=true&promises=true", Path: "[counts.CREATED,counts.PICKED_UP,closed.DELIVERED,stuck_total]"}, before: before, after: "[5,3,6,0]",
		}
	}
	return []correction{
		{
			name: "an attribute from another field", wrong: scenario.RegionFromDepot, right: scenario.RegionFromTo,
			write: func(c *scenario.Correcting) { c.Send("P", 24, "CREATED", time.Hour, scenario.NorthToSouth) },
			view:  byRegion, before: `[["north",24]]`, after: `[["south",24]]`,
		},
		{
			name: "an attribute of the input from another field", withoutSource: true, wrong: scenario.RegionFromDepot, right: scenario.RegionFromTo,
			write: func(c *scenario.Correcting) { c.Send("P", 24, "CREATED", time.Hour, scenario.NorthToSouth) },
			view:  byRegion, before: `[["north",24]]`, after: `[["south",24]]`,
		},
		{
			name: "a newly mapped attribute", wrong: scenario.IDFromParcel, right: strings.Replace(scenario.IDFromParcel, "}", ", region: to}", 1),
			write: func(c *scenario.Correcting) { c.Send("P", 7, "CREATED", time.Hour, scenario.NorthToSouth) },
			view:  byRegion, before: `[["",7]]`, after: `[["south",7]]`,
		},
		zone("times read nine hours early", "+09:00", false, "[7,0,6,7]"),
		zone("times read nine hours late", "-09:00", true, "[7,0,6,0]"), // punctual records would be rejected as future
		{
			name: "another ID", wrong: scenario.IDFromOrder, right: scenario.IDFromParcel, write: sendOrdersOfTwoParcels,
			view: scenario.View{Query: "", Path: "[live,counts.PICKED_UP,closed.DELIVERED]"}, before: "[6,6,0]", after: "[6,6,6]",
		},
		{
			name: "a removed filter", wrong: "event: {except: {carrier: [partner]}}",
			write: func(c *scenario.Correcting) {
				c.Send("hidden", 7, "CREATED", time.Hour, `,"carrier":"partner"`)
				c.Send("own", 2, "CREATED", time.Hour, `,"carrier":"own"`)
			},
			view: liveAndClosed, before: "[2,0]", after: "[9,0]",
		},
		{
			name: "a renamed field beside a record from the future", invalid: 1,
			wrong: scenario.IDFromParcel, right: strings.Replace(scenario.IDFromParcel, "status: status", "status: [status, phase]", 1),
			write: func(c *scenario.Correcting) {
				renamed := c.Parcels("renamed", 5, "CREATED", time.Hour, "")
				for i := range renamed {
					renamed[i].Value = bytes.Replace(renamed[i].Value, []byte(`"status"`), []byte(`"phase"`), 1)
				}
				c.Produce(slices.Concat(c.Parcels("P", 8, "CREATED", time.Hour, ""), c.Parcels("future", 1, "CREATED", -35*scenario.Day, ""), renamed)...)
			},
			view: scenario.View{Query: "", Path: "[live,as_of.rejected_events]"}, before: "[8,6]", after: "[13,1]",
		},
	}
}

func sendOrdersOfTwoParcels(c *scenario.Correcting) {
	c.Send("small", 6, "DELIVERED", 3*time.Hour, `,"order":"O-#"`)
	c.Send("large", 6, "PICKED_UP", 2*time.Hour, `,"order":"O-#"`)
}

func correctedLifecycles() []correction {
	hub := func(name string, withoutSource bool, threeDaysAgo func(*scenario.Correcting)) correction {
		return correction{
			name: name, withoutSource: withoutSource, wrong: scenario.HubIsTerminal, right: scenario.HubIsLive,
			write: func(c *scenario.Correcting) {
				c.Send("P", 12, "CREATED", 3*scenario.Day+time.Hour, "")
				threeDaysAgo(c)
				c.Send("recent", 4, "DELIVERED", time.Hour, "")
				c.AwaitEvicted("P", 12)
			},
			view: liveAndClosed, before: "[0,4]", after: "[12,4]",
		}
	}
	return []correction{
		{
			name: "an alias of a terminal status", right: "aliases: {SETTLED: DELIVERED}",
			write: func(c *scenario.Correcting) {
				c.Send("P", 8, "DELIVERED", 3*scenario.Day, "")
				c.Send("recent", 3, "DELIVERED", 2*time.Hour, "")
				c.AwaitEvicted("P", 8)
				c.Send("P", 8, "SETTLED", time.Hour, "") // it follows an outcome, which stays under either profile
				c.Send("only-settled", 8, "PICKED_UP", 3*scenario.Day, "")
				c.Send("only-settled", 8, "SETTLED", 2*scenario.Day, "")
			},
			view: liveAndClosed, before: "[8,3]", after: "[0,3]",
		},
		{
			name: "a final status", right: "final: [DELIVERED]",
			write: func(c *scenario.Correcting) {
				c.Send("P", 7, "DELIVERED", 2*time.Hour, "")
				c.Send("P", 7, "PICKED_UP", time.Hour, "")
			},
			view: liveAndClosed, before: "[7,0]", after: "[0,7]",
		},
		hub("a terminal status made live, partly set by reconcile", false, func(c *scenario.Correcting) {
			c.Send("P", 10, "AT_HUB", 3*scenario.Day, "")
			at, export := harness.BaseTime.Add(-3*scenario.Day).Format(time.RFC3339), filepath.Join(c.Dir, "export.csv")
			require.NoError(c.T, os.WriteFile(export, fmt.Appendf(nil, "delivery_id,status,occurred_at\nP-10,AT_HUB,%s\nP-11,AT_HUB,%[1]s\n", at), 0o600))
			c.MustRun([]string{"reconcile", export}, "--partial", "--apply", "--in-flight=0s", "--as-of="+harness.BaseTime.Add(time.Minute-3*scenario.Day).Format(time.RFC3339))
		}),
		hub("a terminal status made live after the source has expired", false, func(c *scenario.Correcting) {
			c.Send("P", 12, "AT_HUB", 3*scenario.Day, "")
			for p, end := range endOffsets(c.Deployment, c.ProducerTopic) {
				require.NoError(c.T, c.Client.DeleteRecords(c.T.Context(), c.ProducerTopic, int32(p), end))
			}
		}),
		hub("a terminal status made live without sources", true, func(c *scenario.Correcting) { c.Send("P", 12, "AT_HUB", 3*scenario.Day, "") }),
	}
}

func TestTheWarningStaysUntilACompleteReread(t *testing.T) {
	t.Parallel()
	c := scenario.NewCorrecting(t, true)
	c.RestartWith(scenario.RegionFromDepot)
	c.Send("old", 20, "CREATED", 5*time.Hour, scenario.NorthToSouth)
	c.Send("new", 4, "CREATED", 0, scenario.NorthToSouth)

	c.SetProfile(scenario.RegionFromTo)
	require.Contains(t, c.Reread([]string{"reread", "--dry-run"}, 0), "would correct 24 deliveries")
	refused := c.Run([]string{"reread"})
	require.Equal(t, 2, refused.ExitCode, "the processors run another profile\n%s%s", refused.Stdout, refused.Stderr)
	require.Zero(t, c.Replacements())
	require.Empty(t, c.Settled().Warnings)

	c.RestartWith(scenario.RegionFromTo, scenario.AcceptNewMeaning)
	command := c.PrescribedReread()
	require.NoError(t, c.Replica.Kill())
	require.NoError(t, c.Replica.WipeDisk())
	c.Start()
	require.Equal(t, command, c.PrescribedReread(), "after a restart on an empty disk")

	c.Reread(append(slices.Clone(command), "--since="+harness.BaseTime.Add(-time.Hour).Format(time.RFC3339)), 0)
	c.RequireView(byRegion, `[["north",20],["south",4]]`)
	require.Equal(t, command, c.PrescribedReread(), "after --since")

	c.RestartWith(scenario.RegionFromDepot, scenario.AcceptNewMeaning)
	require.Equal(t, command, c.PrescribedReread(), "after a rollback of the profile")
	require.Contains(t, c.Reread(command, 0), "corrected 4 deliveries")
	c.RequireCorrected(command, byRegion, `[["north",24]]`, 0)
}

func TestChangesThatLeaveTheCountsRightRaiseNoWarning(t *testing.T) {
	t.Parallel()
	const (
		mapping   = "event: {region: to, service: carrier}\n"
		lifecycle = "lifecycle: [{name: CREATED}, {name: DELIVERED, terminal: true}]\n"
	)
	c := scenario.NewCorrecting(t, true)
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
			c.ServeFlags = append(c.ServeFlags, "--abandon-after=14d", "--allowed-lateness=48h", "--remember-endings=60d")
		}},
		{"a new source", func() { c.ProducerTopic = c.CreateSource("returns", scenario.Partitions) }},
		{"a new live status", func() {
			profile = strings.Replace(profile, "{name: DELIVERED", "{name: IN_LOCKER}, {name: DELIVERED", 1)
		}},
		{"a dimension that was mapped", func() { c.ServeFlags[slices.Index(c.ServeFlags, "--dimensions=region")] += ",service" }},
	} {
		step.change()
		c.RestartWith(profile)
		// The events pass through every partition after whatever the restart has recorded.
		c.Send(fmt.Sprint("P", i), 8, "CREATED", time.Hour, scenario.NorthToSouth+`,"carrier":"bike"`)
		live += 8
		counts := c.Settled()
		require.Empty(t, counts.Warnings, step.name)
		require.Equal(t, live, counts.Live, step.name)
	}
	c.RequireView(scenario.View{Query: "service=bike&region=south", Path: "live"}, "48")
}

// Summaries and a rebuild follow a corrected ID, and the old profile undoes the correction.
func TestACorrectedIDIsRetractedRebuiltAndUndone(t *testing.T) {
	t.Parallel()
	c := scenario.NewCorrecting(t, true)
	awaitOutcomes := func(order, parcel string) {
		// A transaction becomes visible in one topic after another.
		harness.Eventually(t, "the summaries of an order and its parcel", func() (string, bool) {
			summaries := summariesOf(c.Backdated)
			last := func(id string) string {
				if n := len(summaries[id]); n > 0 {
					return summaries[id][n-1].Outcome
				}
				return ""
			}
			return fmt.Sprint(summaries), last("S-0") == order && last("single-0") == parcel
		})
	}
	c.RestartWith(scenario.IDFromOrder)
	sendOrdersOfTwoParcels(c)
	c.Send("single", 2, "DELIVERED", time.Hour, `,"order":"S-#"`)
	c.RequireView(liveAndClosed, "[6,2]")
	awaitOutcomes("DELIVERED", "")

	c.RestartWith(scenario.IDFromParcel, scenario.AcceptNewMeaning)
	c.Reread(c.PrescribedReread(), 0)
	c.RequireView(liveAndClosed, "[6,8]")
	awaitOutcomes(model.ReopenedName, "DELIVERED")
	explained := c.Run([]string{"explain", "O-0"})
	require.Contains(t, explained.Stdout, "replaced", explained.Stderr)
	require.Contains(t, explained.Stdout, "the table agrees")

	rebuilt := harness.NewDeployment(t)
	rebuilt.Flags = []string{"--sources=" + c.Events()}
	rebuilt.CreateTopics("--partitions=3")
	other := rebuilt.Serve("rebuild")
	requireRebuilt := func(want string) {
		harness.Eventually(t, "the rebuild has read the old input", func() (string, bool) {
			response, err := other.Get(t.Context(), "/v1/counts")
			if err != nil {
				return err.Error(), false
			}
			return string(response.Body), gjson.GetBytes(response.Body, "[live,closed.DELIVERED,as_of.sources.0.lag_records,as_of.lag_records]").Raw == want
		})
		counts := rebuilt.CountsAtEnd(other)
		require.Empty(t, counts.Warnings)
		require.Zero(t, counts.AsOf.RejectedEvents)
		rebuilt.MustRun([]string{"verify"}, "--from=events")
	}
	requireRebuilt("[6,8,0,0]")

	c.RestartWith(scenario.IDFromOrder, scenario.AcceptNewMeaning)
	command := c.PrescribedReread()
	c.Reread(command, 0)
	c.RequireCorrected(command, liveAndClosed, "[6,2]", 0)
	awaitOutcomes("DELIVERED", model.ReopenedName)
	requireRebuilt("[6,2,0,0]")
}

var (
	byRegion      = scenario.View{Query: "by=region", Path: "groups.#(live>0)#.[region,live]"}
	liveAndClosed = scenario.View{Query: "", Path: "[live,closed.DELIVERED]"}
)

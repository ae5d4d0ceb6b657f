//go:build e2e

package databases_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/guide"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// Each company runs the commands of the README and of First day as printed, and edits no proposal.
func TestOrdinaryCompaniesFollowTheREADMEAndFirstDay(t *testing.T) {
	t.Parallel()
	recipe, err := guide.Examples("../../README.md", "own-topic")
	require.NoError(t, err)
	require.Equal(t, []string{scenario.DemoCommand}, harness.Lines(recipe[0])[1:], "the commands after the installation")
	for _, name := range scenario.Companies {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := scenario.NewCompany(harness.NewDeployment(t), name)
			o := fillDatabase(t, c)
			c.Publish(c.World.History())
			run := func(script string) string {
				result := o.shell(t, c.Fill(scenario.FirstDayExamples(t, "environment")+script))
				require.Zero(t, result.ExitCode, "%s\n%.3000s%s", script, result.Stdout, result.Stderr)
				return result.Stdout
			}

			demo := c.StartDemo()
			c.AwaitGauges(demo, c.World.Published(c.World.History()))
			c.AwaitFewStuck(demo)

			settings := c.Fill(scenario.FirstDayExamples(t, "settings", "single-broker"))
			c.WriteFile("deliverystat.yaml", settings)
			thresholds := run(scenario.FirstDayExamples(t, "token", "propose", "propose-again", "thresholds"))
			c.WriteFile("deliverystat.yaml", thresholds+regexp.MustCompile("(?m)^(dimensions|stuck-after|abandon-after): .*\n").ReplaceAllString(settings, ""))
			run(scenario.FirstDayExamples(t, "check", "topics", "acls"))
			r := c.Start("one", scenario.FirstDayExamples(t, "environment", "serve"))
			c.AwaitGauges(r, c.World.Published(c.World.History()))
			if len(c.World.DaysOff) > 0 {
				run(strings.Replace(scenario.FirstDayExamples(t, "working-days"), "Asia/Seoul", c.World.Zone.String(), 1))
			}
			run(scenario.FirstDayExamples(t, "status"))

			export := scenario.FirstDayExamples(t, "days") + exportCommand(t, c.World)
			run(export + scenario.FirstDayExamples(t, "apply"))

			c.AwaitGauges(r, c.World.Database(c.World.Options.End))
			c.AwaitFewStuck(r)
			run(export + scenario.FirstDayExamples(t, "compare"))
			differences, err := os.ReadFile(filepath.Join(c.Dir, "differences.csv"))
			require.NoError(t, err)
			require.Len(t, harness.Lines(string(differences)), 1, "only the header")
		})
	}
}

// fillDatabase starts PostgreSQL with the company's table.
func fillDatabase(t *testing.T, c *scenario.Company) *outbox {
	t.Helper()
	o := openDatabase(t, c.Deployment)
	o.replaceRows(t, c.World, c.World.Options.End)
	return o
}

// openDatabase starts PostgreSQL with an empty table that has the columns of First day's export.
func openDatabase(t *testing.T, d *harness.Deployment) *outbox {
	t.Helper()
	server, err := database.PostgreSQL(t.Context(), d.Dir)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, server.Close()) })
	o := &outbox{Deployment: d, dialect: "postgres", database: server}
	o.sql(t, `CREATE TABLE deliveries (delivery_id text PRIMARY KEY, status text, region text, store_id text,
		occurred_at timestamptz, updated_at timestamptz, closed_at timestamptz, promised_by timestamptz,
		starts_at timestamptz, deleted_at timestamptz, courier text);`)
	return o
}

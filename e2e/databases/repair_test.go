//go:build e2e

package databases_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
	"deliverystat/processors/processorstest/companytest"
)

const (
	jobRuns     = 40
	jobInterval = 15 * time.Minute
)

// losingWorld returns a company that loses 0.1% of its events, and has been open during the last jobRuns intervals.
func losingWorld(name string) *companytest.World {
	end := time.Now().Truncate(time.Second)
	company := map[string]*companytest.Company{"meals": companytest.Meals(), "parcels": companytest.Parcels()}[name]
	company.Zone = time.FixedZone("evening", ((21-end.UTC().Hour()+12)%24-12)*3600)
	company.DaysOff = nil
	return company.Simulate(companytest.Options{
		End: end, Days: map[string]int{"meals": 1, "parcels": 4}[name],
		PerDay: map[string]int{"meals": 6000, "parcels": 2000}[name],
		Seed:   1, Late: 0.02, Repeated: 0.02, Lost: 0.001, Touched: 0.1,
	})
}

// The job of the guide runs as printed. Only its clock is simulated, so that ten hours pass in a few minutes.
func TestTheJobRepairsLostEventsWithoutAPerson(t *testing.T) {
	t.Parallel()
	job := scenario.ReferenceExample(t, "../how-to/compare-with-the-database.md", "job")
	for _, name := range scenario.Companies {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := scenario.NewCompany(harness.Install(t), name)
			w := losingWorld(name)
			c.World = w
			o := fillDatabase(t, c)
			query := regexp.MustCompile(`SELECT[^"]+`).FindString(exportCommand(t, w))
			c.WriteFile("export.sql", strings.Replace(query, "${days:-8}", "8", 1)) // no shell expands a file
			profile := c.WriteFile("profile.yaml", w.Profile())
			env := []string{"DELIVERYSTAT_PROFILE=" + profile, "DELIVERYSTAT_SOURCES=" + c.Source, "DELIVERYSTAT_IN_FLIGHT=1s"}
			r := c.Serve("one", "--profile="+profile, "--sources="+c.Source, "--dimensions=region")
			harness.AwaitReady(t, r)

			published := w.Start()
			corrected := map[companytest.Event]bool{}
			listed := map[companytest.Event]bool{}
			var seen []companytest.Event
			for run := range jobRuns {
				now := w.Options.End.Add(-time.Duration(jobRuns-1-run) * jobInterval)
				c.Publish(w.Records(published, now))
				published = now
				o.replaceRows(t, w, now)

				result := o.shell(t, fmt.Sprintf("date() { echo %s; }\n%s", now.UTC().Format(time.RFC3339), job), env...)

				require.Zero(t, result.ExitCode, "run %d has failed or warned\n%s%s", run, result.Stdout, result.Stderr)
				current := latestLosses(w, now)
				for _, lost := range current {
					switch {
					case !slices.Contains(seen, lost), corrected[lost]:
					case goesBackwards(w, lost):
						require.Regexp(t, lost.Delivery.ID+" .*left: needs_a_person", result.Stdout)
						listed[lost] = true
					default:
						c.AwaitStatus(r, lost.Delivery.ID, lost.Status)
						corrected[lost] = true
					}
				}
				seen = current
			}
			t.Logf("%d runs have corrected %d lost events, and listed %d", jobRuns, len(corrected), len(listed))
			require.NotEmpty(t, corrected)

			// The last run has seen some differences for the first time.
			asOf := w.Options.End.UTC().Format(time.RFC3339)
			result := o.shell(t, "deliverystat reconcile export.csv --repair --as-of="+asOf, env...)
			require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
			c.AwaitGauges(r, w.Database(w.Options.End))
		})
	}
}

// latestLosses returns the lost events that no later step has replaced, unless the API may have evicted their delivery.
func latestLosses(w *companytest.World, now time.Time) []companytest.Event {
	return slices.DeleteFunc(slices.Clone(w.LostEvents), func(e companytest.Event) bool {
		latest, _ := e.Delivery.Steps.At(now)
		return latest != e.Step || now.Sub(e.At) > 23*time.Hour
	})
}

func goesBackwards(w *companytest.World, e companytest.Event) bool {
	before, _ := e.Delivery.Steps.At(e.At.Add(-1))
	return slices.Contains(w.Live, e.Status) && slices.Index(w.Live, e.Status) < slices.Index(w.Live, before.Status)
}

// exportCommand returns the export of First day, with the company's terminal statuses.
func exportCommand(t *testing.T, w *companytest.World) string {
	t.Helper()
	var terminal []string
	for _, status := range w.Terminal {
		terminal = append(terminal, "'"+w.Word(status)+"'")
	}
	return strings.Replace(scenario.FirstDayExamples(t, "export-postgres"),
		"'DELIVERED', 'CANCELLED', 'RETURNED', 'FAILED'", strings.Join(terminal, ", "), 1)
}

// replaceRows gives the company's table the rows that it has at a time.
func (o *outbox) replaceRows(t *testing.T, w *companytest.World, at time.Time) {
	t.Helper()
	columns, rows, _ := strings.Cut(w.CSV(w.Database(at)), "\n")
	o.sql(t, "TRUNCATE deliveries;\nCOPY deliveries ("+columns+") FROM STDIN CSV;\n"+rows+"\\.\n")
}

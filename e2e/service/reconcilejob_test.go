//go:build e2e

package service_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// carrier is a deployment with a database. Its times are relative to now, which a test can advance up to the wall clock.
type carrier struct {
	*harness.Deployment

	served *replica.Replica
	now    time.Time
	rows   map[string]string
}

// steps are those of the deliveries group-0 to group-(n-1), at equal intervals within a span that began some time ago.
type steps struct {
	group     string
	n         int
	status    string
	ago, span time.Duration
}

// newCarrier has 750 parcels at the depot and 150 out for delivery, and has delivered 300 today.
func newCarrier(t *testing.T, profile string, ago time.Duration) *carrier {
	t.Helper()
	c := &carrier{Deployment: harness.Install(t), rows: map[string]string{}}
	c.now = c.Created.Add(-ago)
	c.writeProfile(profile)
	c.served = c.Serve("one", "--abandon-after=14d")
	harness.AwaitReady(t, c.served)
	c.happen(steps{"depot", 750, "PICKED_UP", 20 * time.Hour, 18 * time.Hour})
	c.happen(steps{"out", 150, "DELIVERING", 6 * time.Hour, 2 * time.Hour})
	c.happen(steps{"done", 300, "DELIVERED", 8 * time.Hour, 7*time.Hour + 40*time.Minute})
	return c
}

func (c *carrier) writeProfile(settings string) {
	c.Flags = []string{"--profile=" + c.WriteFile("profile.yaml", "name: carrier\nextends: built-in\n"+settings)}
}

// update changes the database, and returns the events that a producer would send.
func (c *carrier) update(s steps) (events []kafka.Record) {
	for i := range s.n {
		id := fmt.Sprint(s.group, "-", i)
		at := c.now.Add(s.span/time.Duration(s.n)*time.Duration(i) - s.ago).Truncate(time.Second)
		var closedAt string
		if slices.Contains([]string{"DELIVERED", "CANCELLED", "FAILED"}, s.status) {
			closedAt = at.Format(time.RFC3339)
		}
		c.rows[id] = fmt.Sprintf("%s,%s,%s,%s\n", id, s.status, at.Format(time.RFC3339), closedAt)
		event := c.RecordInRegion(id, s.status, "seoul", at)
		event.Timestamp = at
		events = append(events, event)
	}
	return events
}

func (c *carrier) happen(s steps) { c.Produce(c.update(s)...) }

func (c *carrier) export() string {
	return c.WriteFile("export.csv", "delivery_id,status,occurred_at,closed_at\n"+strings.Join(slices.Sorted(maps.Values(c.rows)), ""))
}

func (c *carrier) repair(ago time.Duration, flags ...string) replica.Result {
	asOf := "--as-of=" + c.now.Add(-ago).Format(time.RFC3339)
	return c.Run([]string{"reconcile", c.export(), asOf, "--in-flight=0s", "--repair"}, flags...)
}

// runJob runs the job twice, and requires the exit code of the second run.
func (c *carrier) runJob(exitCode int) (output string) {
	c.T.Helper()
	c.repair(15*time.Minute, "--record=15m")
	result := c.repair(0, "--record=15m")
	require.Equal(c.T, exitCode, result.ExitCode, result.Stdout+result.Stderr)
	return result.Stdout
}

func (c *carrier) requireLive(live int64, warns bool) {
	c.T.Helper()
	harness.AwaitValue(c.T, c.served, "/v1/counts", `[live,warnings.#(type=="differs_from_database").reason]`,
		map[bool]string{false: fmt.Sprintf("[%d]", live), true: fmt.Sprintf(`[%d,"deliveries"]`, live)}[warns])
}

func TestTheJobLeavesMistakesAlone(t *testing.T) {
	t.Parallel()
	for name, mistake := range map[string]func(*carrier){
		"statement": func(c *carrier) { c.update(steps{"out", 150, "DELIVERED", time.Hour, 0}) },
		"script":    func(c *carrier) { c.update(steps{"depot", 55, "CANCELLED", time.Hour, 5 * time.Minute}) },
		"staging copy": func(c *carrier) {
			maps.DeleteFunc(c.rows, func(id, _ string) bool { return strings.HasPrefix(id, "out") })
			c.update(steps{"test", 6, "CREATED", time.Hour, 40 * time.Minute})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCarrier(t, "", 0)
			mistake(c)

			require.Contains(t, c.runJob(1), ": 0 corrected")

			c.requireLive(900, true)
		})
	}
}

func TestTheJobLeavesALostBatchToTheAdvisedRepair(t *testing.T) {
	t.Parallel()
	c := newCarrier(t, "", 0)
	c.update(steps{"out", 150, "DELIVERED", time.Hour, 0})

	require.Regexp(t, `left 150 \(large_share\): .*lost events.* run --repair without --record`, c.runJob(1))
	require.Zero(t, c.repair(0).ExitCode)

	c.runJob(0)
	c.requireLive(750, false)
}

func TestTheJobHealsALargeLossInItsSecondRun(t *testing.T) {
	t.Parallel()
	c := newCarrier(t, "final: [DELIVERED]", 0)
	c.happen(steps{"day", 40_000, "DELIVERED", 12 * time.Hour, 11 * time.Hour})
	c.happen(steps{"rush", 4500, "DELIVERING", 80 * time.Minute, 20 * time.Minute})
	c.update(steps{"rush", 4500, "DELIVERED", time.Hour, 20 * time.Minute})

	require.Contains(t, c.runJob(0), ": 4500 corrected")

	c.requireLive(900, false)
}

func TestTheJobWarnsOfItsOwnWrongFinalClosings(t *testing.T) {
	t.Parallel()
	c := newCarrier(t, "final: [DELIVERED]", 50*time.Hour)
	c.update(steps{"out", 8, "DELIVERED", time.Hour, 0})
	c.runJob(0)
	c.now = c.now.Add(2 * time.Hour)
	c.update(steps{"out", 8, "DELIVERING", 90 * time.Minute, 0})
	c.happen(steps{"out", 6, "FAILED", time.Hour, 30 * time.Minute})

	output := c.runJob(1)

	c.requireLive(892, true)
	printed := regexp.MustCompile(`an event from (\S+) or later, run deliverystat (.*) with a new export`).FindStringSubmatch(output)
	require.NotNil(t, printed, output)
	require.NoError(t, c.now.UnmarshalText([]byte(printed[1])))
	c.happen(steps{"new", 40, "CREATED", 0, 0})
	c.MustRun(strings.Fields(strings.Replace(printed[2], "FILE", c.export(), 1)))
	c.now = time.Now()
	require.Regexp(t, `: 0 corrected, 0 remaining.`, c.runJob(0))
	c.requireLive(934, false)
}

func TestTheJobAndTheGuardsNameAnIgnoredStatus(t *testing.T) {
	t.Parallel()
	c := newCarrier(t, "event: {except: {status: [at_hub]}}", 0)
	c.happen(steps{"depot", 200, "at_hub", time.Hour, 30 * time.Minute})
	const named = `200 counted deliveries in a status (200 "at_hub") that the profile ignores by the filter except: {status: [at_hub]}`

	output := c.runJob(1)
	require.Contains(t, output, named)
	require.Contains(t, output, "left 200 (ignored_status)")
	refused := c.repair(0, "--remove-missing")
	require.Contains(t, refused.Stderr, "would remove 200 of 900 live deliveries, because the export has "+named)
	c.requireLive(900, true)

	require.Zero(t, c.repair(0, "--remove-missing", "--override=mass-close").ExitCode)
	c.runJob(0)
	c.requireLive(700, false)
}

func TestTheAdviceForAnIgnoredStatusCountsThatStatus(t *testing.T) {
	t.Parallel()
	const listed = "CREATED, PICKED_UP, DELIVERING, DELIVERED"
	c := newCarrier(t, "event: {only: {status: ["+listed+"]}}", 0)
	c.happen(steps{"depot", 200, "AT_HUB", time.Hour, 30 * time.Minute})
	output := c.runJob(1)
	advice := regexp.MustCompile(`change the filter, list the status in the lifecycle, restart with (\S+), and run deliverystat (\w+)`)
	printed := advice.FindStringSubmatch(output)
	require.NotNil(t, printed, output)

	_, err := c.served.Stop()
	require.NoError(t, err)
	c.writeProfile("event: {only: {status: [" + listed + ", AT_HUB]}}\n" + `lifecycle: [
  {name: CREATED}, {name: ASSIGNED}, {name: PICKUP_REQUESTED}, {name: PICKED_UP}, {name: AT_HUB}, {name: DELIVERING},
  {name: RETURNING}, {name: DELIVERED, terminal: true}, {name: CANCELLED, terminal: true},
  {name: RETURNED, terminal: true}, {name: FAILED, terminal: true}]`)
	c.served = c.Serve("one", "--abandon-after=14d", printed[1])
	harness.AwaitReady(t, c.served)
	c.PrintedReread(c.served, "profile_changed")
	c.MustRun(printed[2:])

	c.AwaitStatus(c.served, "depot-199", "AT_HUB")
	c.now = time.Now()
	require.Contains(t, c.runJob(0), ": 0 corrected, 0 remaining.")
	c.requireLive(900, false)
}

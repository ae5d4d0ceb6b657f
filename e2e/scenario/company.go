package scenario

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
	"deliverystat/processors/processorstest/companytest"
)

// Companies are the names of the two ordinary companies.
var Companies = []string{"meals", "parcels"}

// simulate returns the history of a company up to now.
func simulate(name string) *companytest.World {
	options := companytest.Options{
		End: time.Now(), Days: 4, Older: 2, PerDay: 1200, Seed: 1,
		Late: 0.02, Repeated: 0.02, Lost: 0.0005, Touched: 0.1, Forgotten: 0.0003,
	}
	if name == "parcels" {
		return companytest.Parcels().Simulate(options)
	}
	// No meal is under way at night, so the company is where it is now between 14:00 and 15:00.
	meals := companytest.Meals()
	meals.Zone = time.FixedZone("afternoon", (14-options.End.UTC().Hour())*3600)
	return meals.Simulate(options)
}

// Company is an ordinary company that tries the product on its own topic.
type Company struct {
	*harness.Deployment
	World  *companytest.World
	Source string // the company's topic
}

// NewCompany creates the topic of one of [Companies]. The topic is still empty.
func NewCompany(d *harness.Deployment, name string) *Company {
	c := &Company{Deployment: d, World: simulate(name), Source: d.Topic("my-events")}
	require.NoError(d.T, d.Client.CreateTopics(d.T.Context(), kafka.Topic{Name: c.Source, Partitions: 3}))
	return c
}

// Publish writes records to the company's topic, whose last partition gets most of them.
func (c *Company) Publish(records []companytest.Record) {
	var all []kafka.Record
	for _, r := range records {
		key := []byte(r.Key)
		partition := min(2, kafka.JavaPartition(key, 5))
		all = append(all, kafka.Record{Topic: c.Source, Partition: partition, Key: key, Value: r.Value, Timestamp: r.Timestamp})
	}
	c.Produce(all...)
}

// Fill replaces the placeholders of the manual.
func (c *Company) Fill(example string) string {
	return strings.NewReplacer("my-kafka:9092", c.Cluster.Addresses(), "my-events", c.Source, "acme-", c.Prefix).Replace(example)
}

// Start runs a shell script that serves the API, until the test ends. The result only sends requests, and has the log.
func (c *Company) Start(name, script string) *replica.Replica {
	r := c.NewReplica(name)
	env := []string{
		"PATH=" + filepath.Dir(string(harness.Binary)) + ":" + os.Getenv("PATH"), "TMPDIR=" + c.Dir,
		"DELIVERYSTAT_HTTP_ADDRESS=" + r.HTTP, "DELIVERYSTAT_ADMIN_ADDRESS=" + r.Admin,
	}
	p, err := process.Start(r.LogFile(), env, "bash", "-c", "cd \"$TMPDIR\"\n"+c.Fill(script))
	require.NoError(c.T, err)
	c.T.Cleanup(func() { require.NoError(c.T, p.Kill()) })
	return r
}

// DemoCommand counts the company's topic.
const DemoCommand = "deliverystat demo --kafka-brokers=my-kafka:9092 --topic=my-events"

// StartDemo runs [DemoCommand] with further flags, and waits until the demo has caught up.
func (c *Company) StartDemo(flags ...string) *replica.Replica {
	r := c.Start("demo", DemoCommand+" "+strings.Join(flags, " "))
	harness.Eventually(c.T, "the demo catches up", func() (string, bool) {
		output, err := os.ReadFile(r.LogFile())
		require.NoError(c.T, err)
		return string(output), strings.Contains(string(output), "\nCaught up ")
	})
	return r
}

// AwaitGauges waits until the gauges of r have the live deliveries of truth, by region and status.
func (c *Company) AwaitGauges(r *replica.Replica, truth companytest.Table) {
	const gauge = "deliverystat_deliveries_by_region{"
	want := replica.Metrics{}
	for _, row := range truth.Live() {
		want[fmt.Sprintf("%sregion=%q,status=%q}", gauge, row.Region, row.Status)]++
	}
	require.NotEmpty(c.T, want)
	harness.Eventually(c.T, fmt.Sprint(want), func() (string, bool) {
		got, err := r.Metrics(c.T.Context())
		maps.DeleteFunc(got, func(series string, n float64) bool { return n == 0 || !strings.HasPrefix(series, gauge) })
		return fmt.Sprint(got, err), maps.Equal(want, got)
	})
}

// AwaitFewStuck waits until the gauges of r say that under 10% of the live deliveries are stuck.
func (c *Company) AwaitFewStuck(r *replica.Replica) {
	harness.Eventually(c.T, "under 10% are stuck", func() (string, bool) {
		metrics, err := r.Metrics(c.T.Context())
		stuck := metrics.By("deliverystat_stuck_deliveries", "status")
		live := harness.Sum(metrics.By("deliverystat_deliveries", "status"))
		return fmt.Sprint(stuck, " of ", live, err), len(stuck) > 0 && 10*harness.Sum(stuck) < live
	})
}

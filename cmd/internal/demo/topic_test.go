package demo_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/cmd/internal/cli"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/demo"
	"deliverystat/cmd/internal/demo/mirror"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/processors/processorstest/companytest"
)

// usersCluster has topics of three partitions. A demo looks at the first.
type usersCluster struct {
	*kfake.Cluster
	t                    *testing.T
	address, topic, http string
}

func newUsersCluster(t *testing.T, topic string, more ...string) *usersCluster {
	cluster := kafkatest.Start(t, kfake.SeedTopics(3, append(more, topic)...))
	return &usersCluster{Cluster: cluster, t: t, address: cluster.ListenAddrs()[0], topic: topic, http: clitest.FreeAddress(t)}
}

// send spreads the events of each delivery over partitions of unequal size.
func (c *usersCluster) send(records []companytest.Record) {
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.address), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(c.t, err)
	defer producer.Close()
	var all []*kgo.Record
	for i, r := range records {
		all = append(all, &kgo.Record{Topic: c.topic, Partition: int32(min(2, i%6)), Value: r.Value, Timestamp: r.Timestamp})
	}
	require.NoError(c.t, producer.ProduceSync(c.t.Context(), all...).FirstErr())
}

// watchRequests returns a function that lists the kinds of requests since this call.
func (c *usersCluster) watchRequests() func() []string {
	var seen sync.Map
	c.Control(func(request kmsg.Request) (kmsg.Response, error, bool) {
		name := kmsg.NameForKey(request.Key())
		if metadata, ok := request.(*kmsg.MetadataRequest); ok && metadata.AllowAutoTopicCreation {
			name += " that creates topics"
		}
		seen.Store(name, true)
		return nil, nil, false
	})
	return func() (names []string) {
		for name := range seen.Range {
			names = append(names, name.(string))
		}
		return names
	}
}

func (c *usersCluster) args(more ...string) []string {
	return append([]string{
		"demo", "--kafka-brokers=" + c.address, "--topic=" + c.topic, "--http-address=" + c.http, "--admin-address=127.0.0.1:0",
	}, more...)
}

func (c *usersCluster) get(path string) gjson.Result {
	_, body := clitest.Get(c.t, "http://"+c.http+"/v1/"+path)
	return gjson.Parse(body)
}

func (c *usersCluster) live() map[string]int {
	counts := map[string]int{}
	for status, n := range c.get("counts").Get("counts").Map() {
		if n.Int() != 0 {
			counts[status] = int(n.Int())
		}
	}
	return counts
}

func (c *usersCluster) await(path, member, want string) {
	clitest.Eventually(c.t, member+" is "+want, func() (string, bool) {
		response := c.get(path)
		return response.Raw, response.Get(member).Raw == want
	})
}

func awaitOutput(t *testing.T, out *clitest.Buffer, text string) {
	clitest.Eventually(t, text, func() (string, bool) { return out.String(), strings.Contains(out.String(), text) })
}

// printedCommand returns the arguments of the first printed command that begins with name, without a redirection.
func printedCommand(t *testing.T, out, name string) []string {
	found := regexp.MustCompile(`(?m)^  deliverystat (` + name + `[^>\n]*)`).FindStringSubmatch(out)
	require.NotNil(t, found, out)
	return strings.Fields(found[1])
}

func parcels() *companytest.World {
	return companytest.Parcels().Simulate(companytest.Options{
		End: time.Now(), Days: 6, Older: 4, PerDay: 150, Seed: 1, Late: 0.02, Repeated: 0.02, Lost: 0.001,
	})
}

func TestTheDemoCountsAndFollowsATopicThatItOnlyReads(t *testing.T) {
	testtier.Slow(t)
	c := newUsersCluster(t, "scans")
	world := parcels()
	records := world.History()
	backlog := records[:len(records)-30]
	c.send(backlog)
	requests := c.watchRequests()

	out, stop := clitest.Background(t, c.args("--stale-after=3s")...)

	awaitOutput(t, out, "Caught up")
	t.Log(out)
	truth := world.Published(backlog).Live()
	require.Equal(t, truth.Counts(), c.live())
	require.Contains(t, out.String(), fmt.Sprintf("after %d records: %d live deliveries.", len(backlog), len(truth)))
	require.Contains(t, out.String(), "delivery_id: parcel.tracking_number")
	// Whether six days suffice for whole deliveries depends on the weekday, so either a line or a warning has the start.
	require.Regexp(t, "(starts at|records since) "+backlog[0].Timestamp.UTC().Format(time.RFC3339), out.String())
	require.ElementsMatch(t, []string{"ApiVersions", "Metadata", "ListOffsets", "Fetch"}, requests())
	c.await("counts?stuck=true", "live", fmt.Sprint(len(truth)))
	require.Less(t, int(c.get("counts?stuck=true").Get("stuck_total").Int()), len(truth)/10)
	require.Len(t, c.get("counts?by=region").Get("groups").Array(), len(world.Regions))
	require.NotEmpty(t, c.get("counts?by=store_id").Get("groups").Array())

	c.send(records[len(backlog):])
	want := world.Published(records).Live().Counts()
	clitest.Eventually(t, fmt.Sprint(want), func() (string, bool) { return fmt.Sprint(c.live()), maps.Equal(want, c.live()) })
	c.await("counts", "as_of.stale", "false")

	c.Close()
	c.await("counts", "as_of.stale", "true")
	require.Equal(t, want, c.live())
	require.Zero(t, stop().Code)
}

func TestTheCommandsThatTheDemoPrintsWork(t *testing.T) {
	testtier.Slow(t)
	t.Chdir(t.TempDir())
	c := newUsersCluster(t, "scans")
	world := parcels()
	c.send(append(world.History(), companytest.Record{Value: []byte("test")}))
	out, stop := clitest.Background(t, c.args("--stuck-after=AT_DEPOT=1ms")...)
	awaitOutput(t, out, "Rejected as unreadable: 1 event.")
	truth := world.Published(world.History()).Live().Counts()
	c.await("counts?stuck=true", "stuck_total", fmt.Sprint(truth["AT_DEPOT"]))
	require.Zero(t, stop().Code)

	saved := clitest.Invoke(t, printedCommand(t, out.String(), "profile propose")...)
	require.Zero(t, saved.Code, saved.Stderr)
	require.Contains(t, out.String(), " > scans.yaml\n")
	clitest.WriteFile(t, "scans.yaml", strings.ReplaceAll(saved.Stdout, "destination.state", "destination.country"))
	require.Contains(t, clitest.Invoke(t, printedCommand(t, out.String(), "profile check")...).Stdout, "unreadable: 1")
	again, _ := clitest.Background(t, append(printedCommand(t, out.String(), "demo"), "--dimensions=region")...)

	awaitOutput(t, again, "Caught up")
	require.Equal(t, truth, c.live())
	require.Equal(t, `["AU"]`, c.get("counts?by=region").Get("groups.#.region").Raw)
}

// The topic has the name of the demo's own input, and the settings are those of a deployment that reads it.
func TestTheDemoReadsNativeEventsWithoutAProposal(t *testing.T) {
	c := newUsersCluster(t, "delivery-events")
	clitest.SendTo(t, c.address, c.topic, clitest.Event("a", "CREATED", time.Hour),
		clitest.Event("a", "PICKED_UP", time.Minute), clitest.Event("b", "CREATED", time.Minute))

	out, _ := clitest.Background(t, c.args("--events-topic=delivery-events", "--sources=other")...)

	awaitOutput(t, out, "Caught up")
	require.Contains(t, out.String(), "The events are native")
	require.Equal(t, map[string]int{"CREATED": 1, "PICKED_UP": 1}, c.live())
	require.Equal(t, `["delivery-events"]`, c.get("counts").Get("as_of.sources.#.topic").Raw)
}

func TestTheDemoAsksIfTheIDIsInDoubt(t *testing.T) {
	c := newUsersCluster(t, "scans")
	var records []companytest.Record
	for i := range 90 {
		at := time.Now().Add(time.Duration(i-90) * time.Minute)
		records = append(records, companytest.Record{Timestamp: at, Value: fmt.Appendf(nil,
			`{"zork":"Z%d","status":%q,"at":%q}`, i/3%20, []string{"created", "picked_up", "delivered"}[i%3], at.Format(time.RFC3339))})
	}
	c.send(records)

	got := clitest.Invoke(t, c.args()...)

	require.Equal(t, 2, got.Code, got.Stderr)
	require.Regexp(t, `Open questions:\n.*zork`, got.Stdout)
	require.Contains(t, got.Stderr, "in doubt")
	require.Regexp(t, `\.new scans\.yaml\n +# Answer each new \? in the file, and then start the demo:\n +deliverystat demo`, got.Stdout)

	t.Chdir(t.TempDir())
	for _, command := range []string{"profile propose", "profile propose .* --profile"} {
		proposed := clitest.Invoke(t, printedCommand(t, got.Stdout, command)...)
		require.Zero(t, proposed.Code, proposed.Stderr)
		clitest.WriteFile(t, "scans.yaml", proposed.Stdout)
	}
	out, _ := clitest.Background(t, printedCommand(t, got.Stdout, "demo")...)
	awaitOutput(t, out, "after 90 records: 0 live deliveries")
}

func TestMistakesWithATopicAreNamed(t *testing.T) {
	c := newUsersCluster(t, "empty")
	for want, args := range map[string][]string{
		"--kafka-brokers: required":  {"demo", "--topic=empty"},
		"--topic: required":          {"demo", "--kafka-brokers=" + c.address},
		"either --topic or --events": c.args("--events=-"),
		"want names of topics":       c.args("--topic=a/b"),
		"topic other does not exist": c.args("--topic=other"),
		"--profile=built-in":         c.args(),
		"--stuck-after: ":            c.args("--profile=built-in", "--stuck-after=FLYING=1h"),
	} {
		got := clitest.Invoke(t, args...)
		require.Equal(t, 2, got.Code, got.Stderr)
		require.Contains(t, got.Stderr, want)
	}
}

func TestWithoutTheArgumentTheDemoConnectsToNoCluster(t *testing.T) {
	testtier.Slow(t)
	t.Chdir(t.TempDir())
	c := newUsersCluster(t, "scans")
	requests := c.watchRequests()
	clitest.WriteFile(t, "client.properties", "bootstrap.servers="+c.address+"\nschema.registry.url=http://"+c.address+"\n")
	clitest.WriteFile(t, "settings.yaml", "topic: scans\nsources: [scans]\nkafka-config-file: client.properties\nkafka-brokers: "+c.address)
	clitest.WriteFile(t, "events.jsonl", clitest.Event("a", "CREATED", time.Minute).Value)

	out, _ := clitest.Background(t, "demo", "--config=settings.yaml", "--events=events.jsonl",
		"--http-address="+c.http, "--admin-address=127.0.0.1:0")

	awaitOutput(t, out, "1 events read")
	require.Empty(t, requests())
}

// parseDemo returns the checked flags of a command line.
func parseDemo(t *testing.T, args []string) *demo.Command {
	var grammar cli.Grammar
	_, err := config.Parse(&grammar, config.Invocation{Args: args})
	require.NoError(t, err)
	return &grammar.Demo
}

func TestTheClientFileNamesTheSchemaRegistryOfTheTopic(t *testing.T) {
	file := filepath.Join(t.TempDir(), "client.properties")
	clitest.WriteFile(t, file, "bootstrap.servers=127.0.0.1:1\nschema.registry.url=http://127.0.0.1:2\n")

	flags := parseDemo(t, []string{"demo", "--topic=scans", "--kafka-config-file=" + file})

	require.Equal(t, []string{"127.0.0.1:1"}, flags.KafkaBrokers)
	require.Equal(t, []string{"http://127.0.0.1:2"}, flags.SchemaRegistryURL)
}

func TestATopicBeyondTheLimit(t *testing.T) {
	testtier.Slow(t)
	c := newUsersCluster(t, "scans")
	world := parcels()
	c.send(world.History())
	profile := filepath.Join(t.TempDir(), "parcels.yaml")
	clitest.WriteFile(t, profile, world.Profile())
	flags := parseDemo(t, c.args("--profile="+profile))
	logger := slog.New(slog.DiscardHandler)
	cluster, err := brokers.Connect(t.Context(), kafka.ClientConfig{Brokers: []string{c.address}, ClientID: "test"}, logger)
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	held, release := context.WithCancel(t.Context())
	defer release()
	c.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) {
		c.SleepControl(func() { <-held.Done() })
		return nil, nil, false
	})
	var out clitest.Buffer
	ended := make(chan error, 1)
	go func() {
		topic := &demo.Topic{Names: []string{c.topic}, Cluster: cluster, Limit: mirror.Size{Records: 1000, Bytes: 5e6}}
		ended <- demo.Run(t.Context(), demo.Options{Serve: flags.Serve, Listen: flags.Listen, Topic: topic, Out: &out, Logger: logger})
	}()

	awaitOutput(t, &out, "Reading scans: 0 records so far")
	c.await("counts", "[as_of.sources.0.position,as_of.stale]", `["0:0,1:0,2:0",true]`)
	release()

	awaitOutput(t, &out, "Caught up")
	since := c.get("counts").Get(`warnings.#(reason=="demo_limit").event_time`).Time()
	require.Contains(t, out.String(), "since "+since.Format(time.RFC3339)+", and older deliveries are missing")
	require.Equal(t, world.Published(world.Records(since, world.Options.End)).Live().Counts(), c.live())

	c.send(world.History()[:400])
	clitest.Eventually(t, "the demo ends", func() (string, bool) { return out.String(), len(ended) > 0 })
	err = <-ended
	require.ErrorIs(t, err, mirror.ErrFull)
	require.ErrorContains(t, err, "limit of 1,000 records or 5 MB")
}

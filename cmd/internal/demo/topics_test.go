package demo_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
	"deliverystat/processors/processorstest/companytest"
)

// sendSlowParcels fills the topics placed, shipped and delivered with what they retain of 300 days. A parcel is under
// way for up to 25 days, without a scan. It returns the counts of the parcels that have a record.
func (c *usersCluster) sendSlowParcels(retention time.Duration) (live map[string]int, delivered int) {
	random, now := rand.New(rand.NewPCG(1, 2)), time.Now()
	live, topics := map[string]int{}, map[string][]companytest.Record{}
	for id := range 1200 {
		at, last := now.Add(-time.Duration(1+id*id/200)*time.Hour), ""
		for _, step := range []struct {
			topic, status string
			hours         int
		}{{"placed", "PLACED", 48}, {"shipped", "SHIPPED", 25 * 24}, {"delivered", "DELIVERED", 1}} {
			if at.Before(now) && now.Sub(at) < retention {
				value := fmt.Appendf(nil, `{"order_id":"o%d","%s_at":%q}`, id, step.topic, at.Format(time.RFC3339))
				topics[step.topic] = append(topics[step.topic], companytest.Record{Timestamp: at, Value: value})
				last = step.status
			}
			at = at.Add(time.Duration(1+random.IntN(step.hours)) * time.Hour)
		}
		if last == "DELIVERED" {
			delivered++
		} else if last != "" {
			live[last]++
		}
	}
	for topic, records := range topics {
		slices.SortFunc(records, func(a, b companytest.Record) int { return a.Timestamp.Compare(b.Timestamp) })
		(&usersCluster{t: c.t, address: c.address, topic: topic}).send(records)
	}
	return live, delivered
}

func TestSlowParcelsInSeveralTopicsStayLive(t *testing.T) {
	testtier.Slow(t)
	t.Chdir(t.TempDir())
	c := newUsersCluster(t, "placed", "shipped", "delivered", "empty")
	live, delivered := c.sendSlowParcels(365 * 24 * time.Hour)

	out, _ := clitest.Background(t, c.args("--topic=shipped,delivered", "--topic=empty,placed", "--sources=placed,other")...)

	awaitOutput(t, out, "Caught up")
	t.Log(out)
	require.Equal(t, live, c.live())
	earlier := delivered - int(c.get("counts").Get("closed.DELIVERED").Int())
	require.Contains(t, out.String(), fmt.Sprintf("before the last event: DELIVERED %d\n", earlier))
	require.Contains(t, out.String(), "does not read topic other of --sources")
	require.Contains(t, out.String(), "No record of topic empty is counted")
	require.Empty(t, c.get("counts").Get(`warnings.#(type!="source_silent")#`).Array(), "a silence depends on the time of day")

	clitest.WriteFile(t, "placed.yaml", clitest.Invoke(t, printedCommand(t, out.String(), "profile propose")...).Stdout)
	checked := clitest.Invoke(t, "profile", "check", "placed.yaml", "--kafka-brokers="+c.address,
		"--topic=delivered", "--topic=placed,shipped", "--fail-on-unknown")
	require.Zero(t, checked.Code, checked.Stdout)
	require.Contains(t, checked.Stdout, fmt.Sprintf("%d events of topic delivered", delivered))
}

func TestAShortRetentionIsAWarning(t *testing.T) {
	testtier.Slow(t)
	c := newUsersCluster(t, "placed", "shipped", "delivered")
	c.expireARecord("shipped")
	live, _ := c.sendSlowParcels(7 * 24 * time.Hour)

	out, _ := clitest.Background(t, c.args("--topic=shipped,delivered", "--stuck-after=20d")...)

	awaitOutput(t, out, "Caught up")
	require.Equal(t, live, c.live())
	require.Contains(t, out.String(), "abandon-after: 40d\n")
	require.Contains(t, c.get("counts").Get(`warnings.#(reason=="demo_limit").detail`).Str, "older deliveries are missing")
}

// expireARecord makes a topic one of which Kafka has deleted a record.
func (c *usersCluster) expireARecord(topic string) {
	(&usersCluster{t: c.t, address: c.address, topic: topic}).send([]companytest.Record{{Timestamp: time.Now(), Value: []byte("{}")}})
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}
	_, err := request.RequestWith(c.t.Context(), kafkatest.Connect(c.t, c.Cluster))
	require.NoError(c.t, err)
}

func TestAYoungTopicWithAllItsRecordsIsNotTooShort(t *testing.T) {
	testtier.Slow(t)
	c := newUsersCluster(t, "placed", "shipped", "delivered")
	live, _ := c.sendSlowParcels(7 * 24 * time.Hour)

	out, _ := clitest.Background(t, c.args("--topic=shipped,delivered", "--stuck-after=20d")...)

	awaitOutput(t, out, "Caught up")
	require.Equal(t, live, c.live())
	require.Empty(t, c.get("counts").Get(`warnings.#(type!="source_silent")#`).Array(), "a silence depends on the time of day")
}

func TestATopicWithOneStepSuggestsTheOthers(t *testing.T) {
	c := newUsersCluster(t, "placed", "shipped", "delivered")
	c.sendSlowParcels(48 * time.Hour)

	got := clitest.Invoke(t, c.args()...)

	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stdout+got.Stderr, "If the other steps are in other topics, name them all")
}

func TestSimulatedFaultsKeepTheBuiltInProfile(t *testing.T) {
	testtier.Slow(t)
	c := newUsersCluster(t, "delivery-events")
	sent := clitest.Invoke(t, "simulate", "--kafka-brokers="+c.address, "--events=3000", "--rate=0", "--malformed=.01", "--unknown-status=.01")
	require.Zero(t, sent.Code, sent.Stderr)

	out, _ := clitest.Background(t, c.args()...)

	awaitOutput(t, out, "Caught up")
	require.Contains(t, out.String(), "The events are native")
	require.Contains(t, out.String(), "Unrecognized statuses are counted as UNKNOWN")
	require.Contains(t, out.String(), "Rejected as ")
}

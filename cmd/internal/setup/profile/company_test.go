package profile_test

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/cmd/clitest"
	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/input"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
	"deliverystat/processors/processorstest/companytest"
)

func TestACarriersTopicAndFileGiveTheSameUsableProposal(t *testing.T) {
	testtier.Slow(t)
	thursday := time.Date(2026, time.March, 19, 3, 0, 0, 0, time.UTC)
	w := companytest.Parcels().Simulate(companytest.Options{End: thursday, Days: 3, Older: 5, PerDay: 1500, Late: 0.02})
	brokers := kafkatest.StartBroker(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	_, err = kadm.NewClient(client).CreateTopic(t.Context(), 4, 1, map[string]*string{"retention.ms": new("-1")}, "scans")
	require.NoError(t, err)
	var records []*kgo.Record
	var lines []string
	for _, r := range w.History() {
		partition := int32(min(2, xxhash.Sum64String(r.Key)%8)) // two small ones, a large one and an empty one
		records = append(records, &kgo.Record{
			Topic: "scans", Partition: partition, Key: []byte(r.Key), Value: r.Value, Timestamp: r.Timestamp,
		})
		lines = append(lines, string(r.Value))
	}
	require.NoError(t, client.ProduceSync(t.Context(), records...).FirstErr())
	file := filepath.Join(t.TempDir(), "scans.jsonl")
	clitest.WriteFile(t, file, strings.Join(lines, "\n"))
	propose := func(args ...string) string {
		got := clitest.Invoke(t, append([]string{"profile", "propose"}, args...)...)
		require.Zero(t, got.Code, got.Stderr)
		return got.Stdout
	}

	text := propose("--topic=scans", "--kafka-brokers="+brokers)

	require.Contains(t, text, "topic scans: "+strconv.Itoa(len(records))+" records.")
	require.Regexp(t, `(?s)name: `+strings.Join(w.Live, `}.*name: `), text)
	profile, err := input.ParseProfile([]byte(text))
	require.NoError(t, err)
	results := regexp.MustCompile(`(?s)# The sample has.*stuck-after: (\S+)`).FindStringSubmatch(text)
	require.NotNil(t, results, text)
	thresholds, err := (&config.Serve{StuckAfter: results[1]}).Stuck(profile.Lifecycle())
	require.NoError(t, err)
	require.Len(t, thresholds, len(w.Live)+1, "with UNKNOWN")
	require.Contains(t, propose(file), results[0])
	require.Regexp(t, `scans: (399|400|401) records`, propose("--topic=scans", "--kafka-brokers="+brokers, "--last=400"))
}

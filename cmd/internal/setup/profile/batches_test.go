package profile_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

// scanBatches returns lists of five events. Of the ten deliveries, two are late.
func scanBatches() (lists []string) {
	var events []string
	for step, status := range []string{"CREATED", "PICKED_UP", "DELIVERED"} {
		for d := range 10 {
			at := time.Date(2026, 3, 24, 9+step, d, 0, 0, time.UTC)
			promised := d // the minute
			if d%5 == 4 {
				promised -= 3
			}
			events = append(events, fmt.Sprintf(`{"parcel_id":"P%d","status":%q,"at":%q,"promised_at":"2026-03-24T11:%02d:30Z","region":"r%d","rider":"R%[5]d"}`,
				d, status, at.Format(time.RFC3339), promised, d%2))
		}
	}
	for i := 0; i < len(events); i += 5 {
		lists = append(lists, "["+strings.Join(events[i:i+5], ",")+"]")
	}
	return lists
}

func TestAFileAndATopicOfBatchesGetTheSameProposal(t *testing.T) {
	brokers, dir := kafkatest.StartBroker(t), t.TempDir()
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	for topic, envelope := range map[string]string{"objects": `{"scans":%s}`, "arrays": "%s"} {
		kafkatest.MakeTopic(t, brokers, topic, 1, nil)
		var lines string
		for _, list := range scanBatches() {
			value := fmt.Sprintf(envelope, list)
			require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr())
			lines += value + "\n"
		}
		file := filepath.Join(dir, topic+".jsonl")
		clitest.WriteFile(t, file, lines)

		var profiles []string
		for _, input := range [][]string{{file}, {"--topic=" + topic, "--kafka-brokers=" + brokers}} {
			got := clitest.Invoke(t, append([]string{"profile", "propose"}, input...)...)
			require.Contains(t, got.Stdout, "live: none; closed: DELIVERED 10; of all arrivals, on time: 8, late: 2\n", got.Stderr)
			_, profile, _ := strings.Cut(got.Stdout, "\nname: ")
			profiles = append(profiles, strings.Replace(profile, "  # A record is a list of events, so its topic has to be read with --sources.\n", "", 1))
		}

		require.Equal(t, profiles[0], profiles[1])
		require.Contains(t, profiles[0], "\n  region: region\n")
	}
}

func TestProfileCheckShowsAttributesAndWarnsOfAPathIntoOneElement(t *testing.T) {
	sample, profile := filepath.Join(t.TempDir(), "scans.jsonl"), filepath.Join(t.TempDir(), "mine.yaml")
	clitest.WriteFile(t, sample, `{"scans":[{"id":"P1","status":"ASSIGNED","at":1796000400,"rider":"Kim","why":"closed"},`+
		`{"id":"P1","status":"CREATED","at":1796000460,"rider":null}]}`+"\n")
	clitest.WriteFile(t, profile, "name: mine\nevent: {events: scans, delivery_id: id, status: status, occurred_at: at, promised_by: scans.-1.due}\n"+
		"attributes: {courier: {path: rider, null_clears: true}, reason: why}\n")

	got := clitest.Invoke(t, "profile", "check", profile, "--sample="+sample)

	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "\nWarning: the path scans.-1.due of promised_by takes the value of one element of scans for all events")
	require.Regexp(t, `P1 ASSIGNED at \S+, attribute courier Kim, attribute reason closed\n`, got.Stdout)
	require.Regexp(t, `P1 CREATED at \S+, attribute courier \(cleared\)\n`, got.Stdout)
}

package profile_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

// scanTopic publishes 30 scans of 10 parcels with times two hours east of UTC, and returns a function that checks a
// profile with more keys under event. The newest scan of each parcel has the status at_hub.
func scanTopic(t *testing.T, layout string) (check func(keys string) clitest.Outcome) {
	t.Helper()
	brokers := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, brokers, "scans", 3, nil)
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers), kgo.DefaultProduceTopic("scans"))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	var records []*kgo.Record
	for i := range 30 {
		at := time.Date(2026, 7, 1, 9, i, 0, 0, time.UTC)
		status := []string{"CREATED", "PICKED_UP", "at_hub"}[i/10]
		records = append(records, &kgo.Record{
			Key:       fmt.Append(nil, i%10),
			Value:     fmt.Appendf(nil, `{"no":%d,"state":%q,"at":%q}`, i%10, status, at.Add(2*time.Hour).Format(layout)),
			Timestamp: at.Add(time.Duration(5*i) * time.Second), // the last five scans are over two minutes late
		})
	}
	require.NoError(t, client.ProduceSync(t.Context(), records...).FirstErr())
	return func(keys string) clitest.Outcome {
		profile := clitest.ProfileWithEvent(t, "delivery_id: no, status: state, "+keys)
		return clitest.Invoke(t, "profile", "check", profile, "--topic=scans", "--kafka-brokers="+brokers)
	}
}

func TestProfileCheckNoticesAWrongZone(t *testing.T) {
	check := scanTopic(t, time.DateTime)

	got := check("occurred_at: at, zone: Asia/Dubai")
	require.Zero(t, got.Code)
	require.Contains(t, got.Stdout,
		"Warning: in 25 of 30 events of topic scans, the event time is 2h behind the record timestamp: correct zone")

	require.Contains(t, check("occurred_at: at, zone: UTC").Stdout, "the event time is 2h ahead of the record timestamp")

	got = check("occurred_at: at, zone: Europe/Berlin, except: {state: [at_hub]}")
	require.Regexp(t, `20 events, 10 ignored, 0 rejected\nNote: the latest record of 10 of 10 deliveries .*\n$`, got.Stdout)
}

func TestProfileCheckTakesNoLateBatchForAWrongZone(t *testing.T) {
	brokers := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, brokers, "scans", 1, nil)
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers), kgo.DefaultProduceTopic("scans"))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	var records []*kgo.Record
	for i := range 100 {
		sent := time.Date(2026, 7, 1, 9, i, 0, 0, time.UTC)
		at := sent
		if i < 30 {
			at = sent.Add(-time.Hour)
		}
		value := fmt.Appendf(nil, `{"no":%d,"state":"CREATED","at":%q}`, i, at.Format(time.DateTime))
		records = append(records, &kgo.Record{Value: value, Timestamp: sent})
	}
	require.NoError(t, client.ProduceSync(t.Context(), records...).FirstErr())
	profile := clitest.ProfileWithEvent(t, "delivery_id: no, status: state, occurred_at: at, zone: UTC")

	got := clitest.Invoke(t, "profile", "check", profile, "--topic=scans", "--kafka-brokers="+brokers)

	require.Regexp(t, `100 events, 0 ignored, 0 rejected\n$`, got.Stdout)
}

func TestTheAdviceForLocalTimesWithAZWorks(t *testing.T) {
	check := scanTopic(t, time.RFC3339)

	got := check("occurred_at: at, zone: Europe/Berlin")
	require.Contains(t, got.Stdout, "0 events, 0 ignored, 30 rejected")
	require.Regexp(t, `zone never overrides .* occurred_at: \$record`, got.Stdout)

	require.Contains(t, check("occurred_at: $record").Stdout, "30 events, 0 ignored, 0 rejected")
}

func TestProfileCheckCountsTheDeliveriesInAnIgnoredStatus(t *testing.T) {
	var sample strings.Builder
	for _, scan := range []string{
		"rests CREATED 1 scan", "rests at_hub 2 scan",
		"moved at_hub 1 scan", "moved DELIVERED 2 scan",
		"late PICKED_UP 3 scan", "late at_hub 2 scan",
		"uncounted at_hub 1 scan",
		"tested CREATED 1 scan", "tested at_hub 2 test",
	} {
		f := strings.Fields(scan)
		fmt.Fprintf(&sample, `{"no":%q,"state":%q,"at":"2026-07-01T09:0%s:00Z","kind":%q}`+"\n", f[0], f[1], f[2], f[3])
	}
	for filter, other := range map[string]string{
		"except: {state: [at_hub, null]}":                "only: {kind: [scan]}",
		"only: {state: [CREATED, PICKED_UP, DELIVERED]}": "except: {kind: [test]}",
	} {
		profile := clitest.ProfileWithEvent(t, "delivery_id: no, status: state, occurred_at: at, "+filter+", "+other)

		got := clitest.InvokeWithInput(t, sample.String(), "profile", "check", profile, "--sample=-", "--fail-on-unknown")

		require.Zero(t, got.Code, got.Stderr)
		require.Contains(t, got.Stdout, `the latest record of 2 of 5 deliveries has the status "at_hub", which is ignored by `+filter+". ")
	}
}

func TestProfileCheckSaysThatOnlySourcesMapAttributes(t *testing.T) {
	profile := filepath.Join(t.TempDir(), "mine.yaml")
	clitest.WriteFile(t, profile, "name: mine\nextends: built-in\nattributes: {courier: rider}\n")

	got := clitest.Invoke(t, "profile", "check", profile)

	require.Zero(t, got.Code)
	require.Contains(t, got.Stdout, "attributes has no effect on a direct input")

	settings := filepath.Join(t.TempDir(), "deliverystat.yaml")
	clitest.WriteFile(t, settings, "sources: [my-events]\n")
	withSource := clitest.Invoke(t, "profile", "check", profile, "--config="+settings)

	require.Zero(t, withSource.Code, withSource.Stderr)
	withoutNote, _, _ := strings.Cut(got.Stdout, "Note: attributes")
	require.Equal(t, withoutNote, withSource.Stdout)
}

// proposeAfterExpiry proposes a profile for the topics created and delivered, of which one has lost its older records.
// It also returns the time at which that topic now begins.
func proposeAfterExpiry(t *testing.T, shortened string) (proposed string, begins time.Time) {
	t.Helper()
	const orders, lost = 200, 120
	brokers := kafkatest.StartBroker(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	start := time.Now().UTC().Add(-20 * time.Hour)
	var records []*kgo.Record
	for step, topic := range []string{"created", "delivered"} {
		kafkatest.MakeTopic(t, brokers, topic, 1, nil)
		for order := range orders {
			at := start.Add(time.Duration(5*order+30*step) * time.Minute)
			value := fmt.Appendf(nil, `{"order_id":%d,"at":%q}`, order, at.Format(time.RFC3339))
			records = append(records, &kgo.Record{Topic: topic, Value: value, Timestamp: at})
			if topic == shortened && order == lost {
				begins = at
			}
		}
	}
	require.NoError(t, client.ProduceSync(t.Context(), records...).FirstErr())
	expired := kadm.Offsets{}
	expired.AddOffset(shortened, 0, lost, -1)
	_, err = kadm.NewClient(client).DeleteRecords(t.Context(), expired)
	require.NoError(t, err)

	got := clitest.Invoke(t, "profile", "propose", "--topic=created,delivered", "--kafka-brokers="+brokers, "--last=200")

	require.Zero(t, got.Code, got.Stderr)
	return got.Stdout, begins
}

func TestAProposalSaysThatTheClosingsBeginLater(t *testing.T) {
	proposed, begins := proposeAfterExpiry(t, "delivered")
	require.Contains(t, proposed, "# ? Kafka has deleted the records of source delivered before "+begins.Format(time.RFC3339))

	proposed, _ = proposeAfterExpiry(t, "created")
	require.NotContains(t, proposed, "Kafka has deleted", "no closing is lost with the first step")
}

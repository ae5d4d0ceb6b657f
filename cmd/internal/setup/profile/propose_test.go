package profile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

// What is proposed for a sample reads that sample.
func TestAProposedProfilePassesItsCheck(t *testing.T) {
	dir := t.TempDir()
	sample, profile := filepath.Join(dir, "배달.csv"), filepath.Join(dir, "mine.yaml")
	clitest.WriteFile(t, sample, "배달 내역\n\n배달번호;상태;변경일시;지점\n"+
		"11;접수;2026-12-24 14:00;강남\n11;조리중;2026-12-24 14:05;강남\n11;배달완료;2026-12-24 14:40;강남\n12;접수;2026-12-24 14:10;서초\n")

	got := clitest.Invoke(t, "profile", "propose", sample)

	require.Equal(t, 0, got.Code, got.Stderr)
	for _, line := range []string{
		"# Proposed for " + sample + ": 4 records, 2 deliveries.", "  delivery_id: 배달번호", "  status: 상태", "  occurred_at: 변경일시", `  zone: "Asia/Seoul"`,
		"  - {name: STATUS, labels: {en: 조리중, ko: 조리중}} # 1 reached, 1 moved on, 0 still here", "  배달완료: DELIVERED",
	} {
		require.Contains(t, got.Stdout, line+"\n")
	}
	clitest.WriteFile(t, profile, got.Stdout)
	check := clitest.Invoke(t, "profile", "check", profile, "--sample="+sample, "--fail-on-unknown")
	require.Equal(t, 0, check.Code, check.Stdout+check.Stderr)
	require.Contains(t, check.Stdout, "line 4: 11 CREATED at 2026-12-24T05:00:00Z, sent as 접수\n")

	demo := clitest.Invoke(t, "profile", "propose", sample, "--topic=orders")
	require.Equal(t, 2, demo.Code)
	require.Equal(t, []string{"deliverystat: profile propose: specify either a file of events, or --topic with --kafka-brokers"}, demo.Lines())
}

func TestAProposalKeepsThePathsOfAProfile(t *testing.T) {
	dir := t.TempDir()
	sample, profile := filepath.Join(dir, "log.csv"), filepath.Join(dir, "mine.yaml")
	clitest.WriteFile(t, sample, "parcel_id,status,what,at\n1,open,created,2026-03-24T09:00:00Z\n1,open,delivered,2026-03-24T09:30:00Z\n")
	clitest.WriteFile(t, profile, "event: {status: what}\n")

	got := clitest.Invoke(t, "profile", "propose", sample, "--profile", profile)

	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "  status: what\n")
	require.Contains(t, got.Stdout, "live: none; closed: DELIVERED 1\n")

	clitest.WriteFile(t, profile, "") // as the shell leaves it if the output is redirected there
	got = clitest.Invoke(t, "profile", "propose", sample, "--profile", profile)
	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{"deliverystat: --profile: the profile is empty; write the new proposal to another file"}, got.Lines())

	// The configuration of serve names the profile of another topic.
	config := filepath.Join(dir, "config.yaml")
	clitest.WriteFile(t, config, "profile: korean\n")
	got = clitest.Invoke(t, "profile", "propose", sample, "--config", config)
	require.Equal(t, 0, got.Code, got.Stderr)
}

func TestAProfileIsProposedForATopic(t *testing.T) {
	brokers := kafkatest.StartBroker(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers), kgo.DefaultProduceTopic("parcels"))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	_, err = kadm.NewClient(client).CreateTopic(t.Context(), 3, 1, nil, "parcels")
	require.NoError(t, err)
	var records []*kgo.Record
	for i, status := range []string{"NEW", "SENT", "DONE"} {
		for d := range 10 {
			records = append(records, kgo.StringRecord(fmt.Sprintf(`{"parcel":{"no":%d,"state":"%s"},"at":%d}`, d, status, 1796000400+i*60+d)))
		}
	}
	require.NoError(t, client.ProduceSync(t.Context(), records...).FirstErr())

	got := clitest.Invoke(t, "profile", "propose", "--topic=parcels", "--kafka-brokers="+brokers)

	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "# Proposed for topic parcels: 30 records, 10 deliveries.\n")
	require.Contains(t, got.Stdout, "  delivery_id: parcel.no\n")

	got = clitest.Invoke(t, "profile", "propose", "--topic=none", "--kafka-brokers="+brokers)
	require.NotEqual(t, 0, got.Code)
	require.Len(t, got.Lines(), 1)
	require.Contains(t, got.Stderr, "topic none does not exist: check --topic")
}

func TestProfileCheckShowsTheSchedule(t *testing.T) {
	t.Parallel()
	sample := filepath.Join(t.TempDir(), "events.csv")
	require.NoError(t, os.WriteFile(sample, []byte("delivery_id,status,occurred_at,due,starts_at\nD-1,CREATED,2025-12-14 10:00,2025-12-18,soon\n"), 0o600))

	check := clitest.Invoke(t, "profile", "check", clitest.ProfileWithEvent(t, "zone: Asia/Seoul, promised_by: due"), "--sample="+sample)

	require.Zero(t, check.Code, check.Stderr)
	require.Contains(t, check.Stdout, "D-1 CREATED at 2025-12-14T01:00:00Z, promised_by 2025-12-18T14:59:59.999Z\n")
	require.Contains(t, check.Stdout, `starts_at was dropped in 1 event, the first in line 2: starts_at "soon" is not a timestamp`)
}

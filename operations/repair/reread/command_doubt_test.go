package reread_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs/stored"
	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
)

const inDoubt = "profile_changed/deliveries_in_doubt"

// records returns the committed records of a topic, partition by partition.
func (s *shop) records(topic string) (all []*kafka.Record) {
	s.t.Helper()
	for p, end := range s.ends(topic) {
		start, err := s.client.GetOffset(topic, int32(p), sarama.OffsetOldest)
		require.NoError(s.t, err)
		end, err = kafka.VisibleEnd(s.t.Context(), s.client, topic, int32(p), start, end)
		require.NoError(s.t, err)
		for r, err := range kafka.Records(s.t.Context(), s.client, topic, int32(p), start, end) {
			require.NoError(s.t, err)
			all = append(all, r)
		}
	}
	return all
}

// scans returns an event for each of n parcels.
func scans(prefix string, n int, status string, ago time.Duration) (all []clitest.Record) {
	for i := range n {
		all = append(all, scan(fmt.Sprint(prefix, i), status, ago))
	}
	return all
}

// doubtfulShop has 100 parcels in the wrong region, and was restarted with the right one. The source has lost 60 of them.
func doubtfulShop(t *testing.T) (s *shop, export string) {
	t.Helper()
	s = newShop(t, 1, byDepot, "--dimensions=region")
	lost, retained := scans("lost", 60, "CREATED", time.Hour), scans("retained", 40, "CREATED", time.Minute)
	clitest.SendTo(t, s.Address, "orders", lost...)
	s.awaitState(60, 0)
	s.deleteAll("orders")
	clitest.SendTo(t, s.Address, "orders", retained...)
	s.awaitState(100, 0)
	s.restart(func() { s.setProfile(byDestination) })
	export = "delivery_id,status,occurred_at,region\n"
	for _, r := range slices.Concat(lost, retained) {
		export += fmt.Sprintf("%s,CREATED,%sZ,south\n", r.Key, strings.Replace(gjson.Get(r.Value, "at").Str, " ", "T", 1))
	}
	return s, export
}

func TestAWarningStaysUntilTheDeliveriesInDoubtAreRepaired(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, export := doubtfulShop(t)
	began := time.Now()

	got := s.reread()

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "note: 60 deliveries may still be counted wrongly")
	require.Regexp(t, `^This run has corrected 40 deliveries\. Some deliveries may still be counted wrongly, as noted below\.
    run: deliverystat reconcile export\.csv --as-of=now .*
export\.csv is a current export of your database`, got.Stdout)
	require.NotRegexp(t, "run: .*--repair", got.Stdout, "reconcile knows whether a repair may harm")
	s.awaitState(100, 0, inDoubt)
	require.Equal(t, map[string]int64{"north": 60, "south": 40}, s.regions())
	for _, incidents := range s.incidentsSinceTheFirst() {
		require.NotContains(t, incidents, []model.Incident(nil), "each checkpoint row has one of the two warnings")
		last := incidents[len(incidents)-1]
		require.Equal(t, warnings.CauseInDoubt, last[0].Cause)
		require.WithinRange(t, time.Unix(0, last[0].At), began, time.Now())
	}

	require.Zero(t, s.reread().Code)
	s.restart(func() {})
	detail := s.awaitState(100, 0, inDoubt).Get("warnings.0.detail").Str

	printed := regexp.MustCompile(`run deliverystat reconcile FILE (.+) with a current .*then deliverystat (.+)$`).
		FindStringSubmatch(detail)
	require.NotNil(t, printed, detail)
	s.FollowRepair(t, export, append(strings.Fields(printed[1]), s.flags[0])...)
	acknowledged := clitest.Invoke(t, append(strings.Fields(printed[2]), s.Broker, "--note=reconciled")...)
	require.Zero(t, acknowledged.Code, acknowledged.Stderr)
	s.awaitState(100, 0)
	require.Equal(t, map[string]int64{"south": 100}, s.regions())
}

// incidentsSinceTheFirst returns the incidents of each checkpoint row by partition, from the first row on that has any.
func (s *shop) incidentsSinceTheFirst() map[int32][][]model.Incident {
	s.t.Helper()
	all := map[int32][][]model.Incident{}
	for _, r := range s.records("latest-delivery-table") {
		if string(r.Key) != model.CheckpointRowKey {
			continue
		}
		row, err := stored.ReadCheckpointRow(r.Value)
		require.NoError(s.t, err)
		if len(row.Incidents) > 0 || all[r.Partition] != nil {
			all[r.Partition] = append(all[r.Partition], row.Incidents)
		}
	}
	require.NotEmpty(s.t, all)
	return all
}

// newCompactedShop is like newShop with a compacted source. It also returns the function that compacts it.
func newCompactedShop(t *testing.T, event string) (s *shop, compact func()) {
	t.Helper()
	cluster := kafkatest.Start(t)
	address := cluster.ListenAddrs()[0]
	kafkatest.MakeTopic(t, address, "orders", 1, map[string]string{"cleanup.policy": "compact"})
	s = &shop{t: t, client: kafkatest.ClientOf(t, address), profile: filepath.Join(t.TempDir(), "orders.yaml")}
	s.flags = []string{"--sources=orders=" + s.profile}
	s.setProfile(event)
	s.Served = clitest.ServeAt(t, address, "2", s.flags...)
	return s, cluster.Compact
}

func TestRereadNoticesCompaction(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const utc = basicPaths + "zone: UTC"
	for name, tt := range map[string]struct {
		wrong string
		live  int64
	}{
		"of counted records": {strings.Replace(utc, "parcel", "depot", 1) + "}", 3}, // the wrong ID stays
		"of ignored records": {utc + ", only: {state: [DELIVERED]}}", 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, compact := newCompactedShop(t, tt.wrong)
			clitest.SendTo(t, s.Address, "orders", scan("A", "CREATED", time.Hour), scan("A", "PICKED_UP", time.Minute), scan("B", "CREATED", time.Second))
			s.awaitRead("orders")
			s.restart(func() {
				compact()
				s.setProfile(utc + "}")
			})
			require.Len(t, s.records("orders"), 2)

			got := s.reread()

			require.Zero(t, got.Code, got.Stderr)
			s.awaitState(tt.live, 0, inDoubt)
		})
	}
}

func TestRereadTellsTransactionMarkersFromLostRecords(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, basicPaths+"zone: UTC, only: {state: [PICKED_UP]}}")
	producer, err := kgo.NewClient(kgo.SeedBrokers(s.Address), kgo.TransactionalID("shop"))
	require.NoError(t, err)
	defer producer.Close()
	for i, r := range []clitest.Record{scan("A", "CREATED", 0), scan("aborted", "CREATED", 0), scan("B", "PICKED_UP", 0)} {
		require.NoError(t, producer.BeginTransaction())
		require.NoError(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Key: []byte(r.Key), Value: []byte(r.Value)}).FirstErr())
		require.NoError(t, producer.EndTransaction(t.Context(), i != 1))
	}
	s.awaitState(1, 0)
	s.restart(func() { s.setProfile(byDepot) })

	require.Zero(t, s.reread().Code)

	s.awaitState(2, 0)
}

func TestRereadWarnsOfLostRecordsOnlyIfTheyMatter(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const (
		filtered = basicPaths + "zone: UTC, except: {state: [ASSIGNED]}, region: "
		widened  = basicPaths + "zone: UTC, region: to}"
	)
	closed, ignored := scan("closed", "DELIVERED", 3*clitest.Day), scan("ignored", "ASSIGNED", 2*clitest.Day)
	for name, tt := range map[string]struct {
		lost     []clitest.Record
		right    string
		live     int64
		warnings []string
	}{
		"a delivery that is not counted any more":        {[]clitest.Record{closed}, filtered + "to}", 4, nil},
		"a record that the filter still ignores":         {[]clitest.Record{closed, ignored}, filtered + "to}", 4, nil},
		"a wider filter after all records were counted":  {[]clitest.Record{closed}, widened, 5, nil},
		"a wider filter after a record that was ignored": {[]clitest.Record{closed, ignored}, widened, 5, []string{inDoubt}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 1, filtered+"depot}")
			clitest.SendTo(t, s.Address, "orders", tt.lost...)
			s.awaitRead("orders")
			s.deleteAll("orders")
			clitest.SendTo(t, s.Address, "orders", append(scans("P", 4, "CREATED", time.Hour), scan("retained", "ASSIGNED", time.Minute))...)
			s.awaitRead("orders")
			s.restart(func() { s.setProfile(tt.right) })

			require.Zero(t, s.reread().Code)

			s.awaitState(tt.live, 0, tt.warnings...)
		})
	}
}

func TestRereadDoesNotDoubtTheLostEventsOfAnUnchangedSource(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newTwoSourceShop(t, byDestination)
	clitest.SendTo(t, s.Address, "other", scan("lost", "CREATED", time.Hour))
	clitest.SendTo(t, s.Address, "orders", scan("A", "CREATED", time.Hour))
	s.awaitState(2, 0)
	s.deleteAll("other")
	s.restart(func() { s.setProfile(byDestination) })

	require.Zero(t, s.reread().Code)

	s.awaitState(2, 0)
}

func TestRereadDoesNotDoubtHarmlessCorrections(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, byDepot, "--dimensions=region")
	clitest.SendTo(t, s.Address, "orders", scan("closed", "CREATED", time.Hour), scan("test", "ASSIGNED", time.Hour), scan("reconciled", "CREATED", time.Hour))
	s.awaitState(3, 0)
	for _, correction := range [][]string{{"close", "closed", "--status=CANCELLED"}, {"remove", "test"}} {
		done := clitest.Invoke(t, append(correction, "--reason=test", s.Broker, s.flags[0])...)
		require.Zero(t, done.Code, done.Stderr)
	}
	applied := s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("reconciled", "PICKED_UP", time.Minute), s.flags[0], "--as-of=now", "--apply")
	require.Zero(t, applied.Code, applied.Stdout+applied.Stderr)
	s.restart(func() { s.setProfile(basicPaths + "zone: UTC, region: to, except: {state: [ASSIGNED]}}") })

	got := s.reread()

	require.Zero(t, got.Code, got.Stderr)
	s.awaitState(1, 0)
	require.Equal(t, []string{"south", "south"}, []string{s.DeliveryField(t, "closed", "dimensions.region"), s.DeliveryField(t, "reconciled", "dimensions.region")})
}

func TestRereadDoubtsACorrectionThatRepeatsTheWrongValue(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, byDepot, "--dimensions=region")
	clitest.SendTo(t, s.Address, "orders", scan("A", "CREATED", time.Hour))
	clitest.Send(t, s.Address, clitest.Record{Key: "A", Value: fmt.Sprintf(`{"deliverystat_correction":{"kind":"import","by":"desk","reason":"test","as_of":%[1]q},`+
		`"delivery_id":"A","status":"PICKED_UP","occurred_at":%[1]q,"region":"north"}`, time.Now().UTC().Format(time.RFC3339))})
	s.awaitInput(2)
	s.restart(func() { s.setProfile(byDestination) })

	require.Zero(t, s.reread().Code)

	s.awaitState(1, 0, inDoubt)
}

package main

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/codecs"
	"deliverystat/processors"
)

// fromSeoul is e with that region.
func fromSeoul(e sent) sent {
	e.value = strings.TrimSuffix(e.value, "}") + `,"region":"seoul"}`
	return e
}

func (s *served) deliveryField(t *testing.T, id, path string) string {
	t.Helper()
	_, body := get(t, "http://"+s.http+"/v1/deliveries/"+id)
	return gjson.Get(body, path).String()
}

// evictUntilToday advances stream time with the live delivery "today", and waits until a delivery has its ending.
func (s *served) evictUntilToday(t *testing.T, id string, flags ...string) {
	t.Helper()
	send(t, s.address, event("today", "CREATED", time.Minute))
	eventually(t, id+" has an ending", func() (string, bool) {
		got := invoke(t, append([]string{"explain", s.broker, id}, flags...)...)
		read := regexp.MustCompile(`to (position \d+),`).FindStringSubmatch(got.stdout)
		return got.stdout + got.stderr, strings.Contains(got.stdout, "\nending: ") && strings.HasSuffix(got.stdout, "agrees at "+read[1]+"\n")
	})
}

// acceptedLate returns the keys of the input's records that have the accept-late header.
func (s *served) acceptedLate(t *testing.T) (keys []string) {
	t.Helper()
	send(t, s.address, sent{key: "end"})
	client, err := kgo.NewClient(kgo.SeedBrokers(s.address), kgo.ConsumeTopics("delivery-events"))
	require.NoError(t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		fetches := client.PollFetches(ctx)
		require.NoError(t, fetches.Err())
		for _, r := range fetches.Records() {
			if string(r.Key) == "end" {
				return keys
			}
			for _, h := range r.Headers {
				if h.Key == processors.HeaderAcceptLate {
					keys = append(keys, string(r.Key))
				}
			}
		}
	}
}

func (s *served) requireVerified(t *testing.T, flags ...string) string {
	t.Helper()
	got := invoke(t, append([]string{"verify", s.broker, "--from=events"}, flags...)...)
	require.Zero(t, got.code, got.stdout+got.stderr)
	return got.stdout
}

func (s *served) administer(t *testing.T, f func(sarama.ClusterAdmin) error) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin([]string{s.address}, sarama.NewConfig())
	require.NoError(t, err)
	require.NoError(t, f(admin))
	require.NoError(t, admin.Close())
}

func TestReconcileComparesWithEndings(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1", "--dimensions=region")
	send(t, s.address, old("expired", "DELIVERED", 45*day), fromSeoul(old("abandoned", "PICKED_UP", 20*day)))
	for _, id := range []string{"rated", "returned", "returning", "reused", "by-hand"} {
		send(t, s.address, fromSeoul(old(id, "PICKED_UP", 6*day)))
	}
	for _, id := range []string{"rated", "returned", "returning", "reused"} {
		send(t, s.address, old(id, "DELIVERED", 5*day))
	}
	s.closeByCommand(t, "by-hand")
	s.evictUntilToday(t, "by-hand")
	s.awaitCounts(t, map[string]int{"CREATED": 1})
	export := exportHeader + exported("today", "CREATED", time.Minute) + exported("expired", "DELIVERED", 45*day) +
		exported("rated", "DELIVERED", time.Hour) + exported("returned", "RETURNED", 5*day-time.Hour) + exported("returning", "RETURNING", time.Hour) +
		exported("reused", "CREATED", time.Hour) + exported("by-hand", "PICKED_UP", 6*day) + exported("abandoned", "DELIVERED", 19*day) +
		exported("unseen", "DELIVERED", 10*day) + exported("ancient", "ASSIGNED", 50*day)

	require.Equal(t, map[string]string{
		"returned": "other_status missed_event", "returning": "other_status missed_event", "reused": "other_status missed_event",
		"by-hand": "other_status closed_by_hand", "abandoned": "other_status missed_event", "unseen": "missing never_seen", "ancient": "missing abandoned",
	}, causes(t, s.reconcile(t, export, "--as-of=now", "--output=json")))
	got := s.reconcile(t, export, "--as-of=now", "--apply")

	require.Zero(t, got.code, got.stdout+got.stderr)
	require.Contains(t, got.stdout, "\n2 equal, ")
	require.Contains(t, got.stdout, "\n1 closed rows not compared")
	s.awaitCounts(t, map[string]int{"CREATED": 2, "RETURNING": 1, "PICKED_UP": 1, "ASSIGNED": 1})
	for id, want := range map[string]string{"returned": "seoul", "returning": "seoul", "by-hand": "seoul", "abandoned": "seoul", "reused": ""} {
		require.Equal(t, want, s.deliveryField(t, id, "dimensions.region"), id)
	}
	require.Contains(t, s.reconcile(t, export, "--as-of=now", "--apply").stdout, "9 equal, 0 moved after the export, 0 different\n")
	s.requireVerified(t)
	require.Equal(t, []string{"ancient"}, s.acceptedLate(t), "only what is beyond the reach")
}

func TestReconcileStartsANewDeliveryAfterAFinalStatus(t *testing.T) {
	t.Parallel()
	profile := filepath.Join(t.TempDir(), "final.yaml")
	write(t, profile, "name: final\nfinal: [DELIVERED]\n")
	profile = "--profile=" + profile
	s := serveFor(t, "1", profile)
	send(t, s.address, old("reused", "DELIVERED", 5*day))
	s.evictUntilToday(t, "reused", profile)
	send(t, s.address, event("recent", "DELIVERED", 2*time.Hour))
	export := exportHeader + exported("reused", "PICKED_UP", time.Hour) + exported("recent", "RETURNING", time.Hour)

	got := s.reconcile(t, export, "--apply", "--partial", "--output=json", profile)

	require.Equal(t, map[string]string{"reused": "other_status missed_event", "recent": "other_status final_status"}, causes(t, got))
	s.awaitCounts(t, map[string]int{"CREATED": 1, "PICKED_UP": 1, "DELIVERED": 1})
	s.requireVerified(t, profile)
}

func TestAnExportOfSomeDaysAgoRevivesNothing(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1")
	send(t, s.address, old("a", "PICKED_UP", 4*day), old("a", "DELIVERED", 3*day))
	s.evictUntilToday(t, "a")
	export := exportHeader + exported("a", "PICKED_UP", 4*day)

	got := s.reconcile(t, export, "--apply")
	require.Equal(t, 2, got.code, got.stdout)
	require.Contains(t, got.stderr, "the export is too old")

	got = s.reconcile(t, export, "--apply", "--as-of=now")
	require.Equal(t, 1, got.code, got.stdout)
	require.Contains(t, got.stdout, "1 newer_event")
	require.Equal(t, map[string]int{"CREATED": 1}, s.nonZero(t))
}

func TestAnImportCanBeRepeatedAfterTheFirstDay(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1")
	history := []struct {
		id, status string
		ago        time.Duration
	}{
		{"expired", "CREATED", 41 * day},
		{"expired", "DELIVERED", 40 * day},
		{"long", "CREATED", 35 * day},
		{"ended", "CREATED", 6 * day},
		{"ended", "DELIVERED", 5 * day},
		{"long", "PICKED_UP", 4 * day},
	}
	file := exportHeader
	for _, h := range history { // as an import of three days ago has left them
		e := event(h.id, h.status, h.ago)
		e.ago = 3 * day
		send(t, s.address, e)
		file += fmt.Sprintf("%s,%s,%s\n", h.id, h.status, gjson.Get(e.value, "occurred_at"))
	}
	s.evictUntilToday(t, "ended")

	predicted := feed(t, file, "import", "-", s.broker, "--dry-run")
	got := feed(t, file, "import", "-", s.broker)

	require.Zero(t, got.code, got.stdout+got.stderr)
	require.Contains(t, got.stdout, "6 rows\n  4 published and counted\n  0 late")
	require.Contains(t, got.stdout, "\n  2 of deliveries that ended before the reach of the endings, not published")
	require.Contains(t, got.stdout, "\n2 deliveries: 1 live, 1 closed, 0 abandoned\n")
	require.Equal(t, outcome{0, strings.Replace(got.stdout, "published and counted", "would be published", 1), ""}, predicted)
	s.awaitCounts(t, map[string]int{"CREATED": 1, "PICKED_UP": 1})

	// Without the final event, the file revives nothing. Only a live delivery beyond the reach is late.
	got = feed(t, exportHeader+exported("ended", "PICKED_UP", 5*day+time.Hour)+exported("open", "ASSIGNED", 5*day)+exported("expired", "PICKED_UP", 41*day), "import", "-", s.broker)
	require.Equal(t, 1, got.code)
	require.Contains(t, got.stdout, "3 rows\n  2 published and counted\n  1 late, not published\n")
	require.Contains(t, got.stdout, "\n2 deliveries: 1 live, 1 closed, 0 abandoned\n")
	require.Contains(t, got.stdout, "\nline 4: expired at ")
	s.awaitCounts(t, map[string]int{"CREATED": 1, "PICKED_UP": 1, "ASSIGNED": 1})
	require.Empty(t, s.listed(t))
	require.Empty(t, s.acceptedLate(t))
}

// A connector is down for 60 hours while another producer keeps sending, and somebody closes what looks stuck.
func TestClosingDuringAnOutageKeepsTheBacklogExact(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1")
	send(t, s.address, old("stuck", "PICKED_UP", 61*time.Hour), old("open", "PICKED_UP", 60*time.Hour), old("other", "DELIVERED", 30*time.Hour))
	s.evictUntilToday(t, "other")

	s.closeByCommand(t, "stuck")
	send(t, s.address, event("new", "CREATED", 59*time.Hour), event("open", "DELIVERED", 58*time.Hour), event("other", "PICKED_UP", 31*time.Hour))

	s.awaitCounts(t, map[string]int{"CREATED": 2, "CANCELLED": 1})
	require.Empty(t, s.listed(t))
	got := invoke(t, "close", s.broker, "other", "nobody", "--status=CANCELLED", "--reason=x")
	require.Equal(t, 1, got.code)
	require.Equal(t, "other: not changed; it is already closed as DELIVERED\nnobody: not found; it was never seen, or ended before the reach of the endings\n", got.stdout)
	require.Equal(t, outcome{0, "other: already DELIVERED\n", ""}, invoke(t, "close", s.broker, "other", "--status=DELIVERED", "--reason=x"))
}

func TestCommandsReportAMissingEndingsTopic(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1")
	send(t, s.address, old("a", "DELIVERED", 5*day))
	s.evictUntilToday(t, "a")
	require.Zero(t, s.stop().code)
	s.administer(t, func(admin sarama.ClusterAdmin) error { return admin.DeleteTopic("delivery-endings") })
	file := exportHeader + exported("a", "PICKED_UP", time.Hour)

	for _, args := range [][]string{
		{"reconcile", "-", "--apply"}, {"import", "-"}, {"close", "a", "--status=FAILED", "--reason=x"}, {"verify", "--from=events"}, {"explain", "a"},
	} {
		got := feed(t, file, append(args, s.broker)...)
		require.Equal(t, 2, got.code, "%s: %s", args, got.stdout)
		require.Contains(t, got.stderr, "topic delivery-endings does not exist; run deliverystat topics create, restart deliverystat serve", args)
	}
	require.Zero(t, invoke(t, "verify", s.broker).code)
	require.Zero(t, invoke(t, "close", "today", "--status=FAILED", "--reason=x", "--dry-run", s.broker).code, "a delivery with a row needs no endings")

	s = serveAt(t, s.address, "1")
	eventually(t, "the repair has worked", func() (string, bool) {
		got := feed(t, file, "import", "-", "--dry-run", s.broker)
		return got.stderr, got.code == 0
	})
}

func TestCommandsOnAnOlderTableNeedNoEndingsTopic(t *testing.T) {
	t.Parallel()
	s := serveVersion(t, codecs.Rules3, 1)
	s.administer(t, func(admin sarama.ClusterAdmin) error { return admin.DeleteTopic("delivery-endings") })
	send(t, s.address, old("a", "DELIVERED", 5*day), event("b", "CREATED", time.Hour))
	file := exportHeader + exported("b", "PICKED_UP", time.Minute)

	for _, args := range [][]string{{"reconcile", "-", "--apply", "--in-flight=0s"}, {"import", "-"}, {"verify", "--from=events"}, {"explain", "a"}} {
		got := feed(t, file, append(args, s.broker)...)
		require.Zero(t, got.code, "%s: %s", args, got.stdout+got.stderr)
	}
	got := invoke(t, "close", "a", "--status=FAILED", "--reason=x", s.broker)
	require.Equal(t, "a: not found; it was never seen, or was evicted after it ended\n", got.stdout)
}

func TestExplainShowsTheEndingAfterTheEventsAreGone(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1")
	delivered := old("a", "DELIVERED", 5*day)
	at := gjson.Get(delivered.value, "occurred_at").Time()
	ending := fmt.Sprintf("DELIVERED, closed at %s, remembered until stream time %s\n", at.Format(time.RFC3339Nano), at.Add(30*day).Format(time.RFC3339Nano))
	send(t, s.address, delivered)
	s.evictUntilToday(t, "a")

	require.Contains(t, invoke(t, "explain", s.broker, "a").stdout, "\nrow: none\nending: "+ending+"the table agrees at position 2\n")

	s.administer(t, func(admin sarama.ClusterAdmin) error {
		return admin.DeleteRecords("delivery-events", map[int32]int64{0: 1})
	})
	got := invoke(t, "explain", s.broker, "a")
	require.Zero(t, got.code, got.stderr)
	require.Contains(t, got.stdout, "\nrow: none\nending in the table: "+ending)
}

// The table has skipped an old CANCELLED, which only the ending can show, and the end of a live delivery.
func TestVerifyChecksOldEventsOfASource(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1")
	s.administer(t, func(admin sarama.ClusterAdmin) error {
		return admin.CreateTopic("orders", &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1}, false)
	})
	counted := []sent{old("live", "PICKED_UP", 6*day), old("ended", "CREATED", 6*day), old("ended", "DELIVERED", 5*day), old("later", "DELIVERED", 3*day)}
	send(t, s.address, counted...)
	s.evictUntilToday(t, "later")
	sendTo(t, s.address, "orders", append(counted, old("ended", "CANCELLED", 5*day-time.Hour), old("live", "DELIVERED", 5*day))...)

	got := invoke(t, "verify", s.broker, "--from=events", "--sources=orders", "--timeout=8s")

	require.Equal(t, 1, got.code, got.stdout+got.stderr)
	require.Contains(t, got.stdout, "\nskipped: 2 events of orders/0 in offsets 4 to 5 (first: delivery \"ended\") never took effect\n")
}

// Before the upgrade, an event was late, a settlement closed a delivery again, and --accept-late revived one.
func TestVerifyAndExplainOnAnUpgradedTable(t *testing.T) {
	t.Parallel()
	s := serveVersion(t, codecs.Rules3, 1)
	send(t, s.address, old("settled", "DELIVERED", 6*day), old("revived", "DELIVERED", 5*day), event("today", "CREATED", time.Hour),
		event("late", "CREATED", 6*day), event("settled", "DELIVERED", time.Hour))
	s.awaitTally(t, tally{live: 1, delivered: 1})
	require.Zero(t, s.stop().code)
	s = serveAt(t, s.address, "1", "--accept-new-meaning")
	send(t, s.address, event("after", "CREATED", time.Minute))
	s.awaitTally(t, tally{live: 2, delivered: 1})

	require.NotContains(t, s.requireVerified(t), "partly compared", "the replay changes its semantics version at offset 5")
	for _, id := range []string{"settled", "late"} {
		got := invoke(t, "explain", s.broker, id)
		require.Zero(t, got.code, got.stdout)
		require.Contains(t, got.stdout, "the table agrees")
	}

	created := event("revived", "CREATED", 6*day)
	created.headers = map[string]string{processors.HeaderAcceptLate: "true"}
	send(t, s.address, created)
	s.awaitTally(t, tally{live: 3, delivered: 1})
	got := invoke(t, "verify", s.broker, "--from=events")
	require.Equal(t, 1, got.code, got.stdout)
	require.Contains(t, got.stdout, "\nrevived: 1 event of delivery-events/0 in offsets 1 to 1 (first: delivery \"revived\") ended deliveries that are live again")

	repaired := s.reconcile(t, exportHeader+exported("revived", "DELIVERED", 5*day), "--apply", "--partial", "--as-of=now")
	require.Zero(t, repaired.code, repaired.stdout+repaired.stderr)
	s.awaitTally(t, tally{live: 2, delivered: 1})
	s.requireVerified(t)
}

package correct_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// fromClock returns an event that was sent so many minutes ago, by a clock that is some minutes fast.
func fromClock(id, status string, ago, fast int) clitest.Record {
	r := clitest.Event(id, status, time.Duration(ago-fast)*time.Minute)
	r.Ago = time.Duration(ago) * time.Minute
	return r
}

// eachPath runs a test for events in the input, for events that are forwarded because of their keys, and for a source.
func eachPath(t *testing.T, test func(t *testing.T, s *clitest.Served, send func(...clitest.Record), flags []string)) {
	t.Helper()
	for _, path := range []string{"input", "forwarded", "source"} {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			address, topic := kafkatest.StartBroker(t), "delivery-events"
			var flags []string
			if path == "source" {
				topic, flags = "scans", []string{"--sources=scans"}
				kafkatest.MakeTopic(t, address, topic, 1, nil)
			}
			s := clitest.ServeAt(t, address, "2", flags...)
			test(t, s, func(records ...clitest.Record) {
				for i := range records {
					if path != "input" {
						records[i].Key = "phone"
					}
				}
				clitest.SendTo(t, address, topic, records...)
			}, append(flags, s.Broker))
		})
	}
}

func succeed(t *testing.T, flags []string, args ...string) string {
	t.Helper()
	got := clitest.Invoke(t, slices.Concat(args, flags)...)
	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	return got.Stdout
}

func TestAllCommandsAgreeOnTheClosingOfAFastPhone(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	eachPath(t, func(t *testing.T, s *clitest.Served, send func(...clitest.Record), flags []string) {
		send(fromClock("a", "CREATED", 90, 0), fromClock("a", "DELIVERED", 60, 30))
		s.AwaitCounts(t, map[string]int{"DELIVERED": 1})

		closedAt, err := time.Parse(time.RFC3339, s.DeliveryField(t, "a", "closed_at"))
		require.NoError(t, err)
		require.WithinDuration(t, time.Now().Add(-50*time.Minute), closedAt, 5*time.Minute)
		succeed(t, flags, "verify", "--from=events")
		explained := succeed(t, flags, "explain", "a")
		require.Contains(t, explained, "the table agrees")
		if len(flags) == 1 { // the copy from a source has only the time at which it counts
			require.Contains(t, explained, "counts at the record's timestamp plus --max-future")
		}
		succeed(t, flags, "reread")
		require.Equal(t, closedAt.Format(time.RFC3339Nano), s.DeliveryField(t, "a", "closed_at"))
		require.Len(t, gjson.Get(succeed(t, flags, "explain", "a", "-o", "json"), "steps.#(status==DELIVERED)#").Array(), 1, "reread has nothing to replace")
	})
}

func TestAReplayDoesNotReopenTheDeliveriesOfAFastPhone(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	eachPath(t, func(t *testing.T, s *clitest.Served, send func(...clitest.Record), flags []string) {
		for i := range 5 {
			id := fmt.Sprint("phone-", i)
			send(fromClock(id, "CREATED", 300, 0), fromClock(id, "DELIVERING", 186, 30), fromClock(id, "DELIVERED", 180, 30))
		}
		send(
			// The closing is dated before the scan's record, but was written after it.
			fromClock("locker", "DELIVERING", 170, 30), fromClock("locker", "DELIVERED", 160, -15),
			// The closing counts after the scan's record, but was written before it.
			fromClock("retried", "FAILED", 150, 30), fromClock("retried", "DELIVERING", 145, 30),
			fromClock("underway", "CREATED", 140, 0), fromClock("underway", "PICKED_UP", 130, 30),
			fromClock("far-ahead", "DELIVERING", 125, 90), fromClock("far-ahead", "DELIVERED", 120, 90),
		)
		s.AwaitCounts(t, map[string]int{"DELIVERED": 6, "FAILED": 1, "CREATED": 1})
		s.AwaitDeadLetters(t, 10)

		dry := succeed(t, flags, "dead-letters", "replay", "--dry-run", "-o", "json")
		require.Equal(t, "[4,6]", gjson.Get(dry, "[sent,skipped.delivery_closed]").Raw)
		require.Regexp(t, `^4 sent to \S+; skipped: 6 from the future whose deliveries have closed since\n$`,
			succeed(t, flags, "dead-letters", "replay", "--reason", "future"))

		s.AwaitCounts(t, map[string]int{"DELIVERED": 7, "DELIVERING": 1, "PICKED_UP": 1})
		succeed(t, flags, "verify", "--from=events")
	})
}

func TestAReplayKnowsTheClosingOfAnEvictedOrReusedID(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const days = 24 * 60
	s := clitest.ServeFor(t, "1")
	for _, id := range []string{"evicted", "reused"} {
		clitest.Send(t, s.Address, fromClock(id, "CREATED", 4*days, 0), fromClock(id, "DELIVERING", 3*days+6, 30), fromClock(id, "DELIVERED", 3*days, 30))
	}
	clitest.Send(t, s.Address, fromClock("reused", "CREATED", 60, 0))
	s.EvictUntilToday(t, "evicted")
	letters := s.AwaitDeadLetters(t, 2)
	flags := []string{s.Broker}
	require.Equal(t, "0 sent; skipped: 2 from the future whose deliveries have closed since\n", succeed(t, flags, "dead-letters", "replay"))

	// An edit that corrects the time is sent, and so is one that the command cannot read.
	path := filepath.Join(t.TempDir(), "fixed.jsonl")
	stated := gjson.Get(gjson.Get(letters[0], "value").Str, "occurred_at").Str
	clitest.WriteFile(t, path, strings.ReplaceAll(letters[0], stated, gjson.Get(letters[0], "source.time").Str))
	require.Equal(t, "1 sent to delivery-events\n", succeed(t, flags, "dead-letters", "replay", "--from="+path))
	clitest.WriteFile(t, path, strings.Replace(letters[1], "occurred_at", "scanned", 1))
	got := clitest.Invoke(t, "dead-letters", "replay", s.Broker, "--from="+path, "-o", "json")
	require.Zero(t, got.Code)
	require.Equal(t, "[1,1]", gjson.Get(got.Stdout, "[sent,unchecked]").Raw)
}

func TestAReplayJudgesFutureEventsWithASchema(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const scan = `{"type":"record","name":"Scan","fields":[{"name":"delivery_id","type":"string"},{"name":"status","type":"string"},{"name":"occurred_at","type":"long"}]}`
	registry := srfake.New()
	t.Cleanup(registry.Close)
	registry.SeedSchema("scans-value", 1, 7, sr.Schema{Schema: scan})
	address, withRegistry := kafkatest.StartBroker(t), "--schema-registry-url="+registry.URL()
	kafkatest.MakeTopic(t, address, "scans", 1, nil)
	s := clitest.ServeAt(t, address, "1", "--sources=scans", withRegistry)
	send := func(id, status string, ago time.Duration) {
		payload, err := avro.MustParse(scan).Encode(map[string]any{"delivery_id": id, "status": status, "occurred_at": time.Now().Add(30*time.Minute - ago).UnixMilli()})
		require.NoError(t, err)
		clitest.SendTo(t, address, "scans", clitest.Record{Key: id, Ago: ago, Value: "\x00\x00\x00\x00\x07" + string(payload)})
	}
	send("closed", "DELIVERING", 66*time.Minute)
	send("closed", "DELIVERED", time.Hour)
	send("underway", "PICKED_UP", 50*time.Minute)
	s.AwaitDeadLetters(t, 2)
	replay := func(flags ...string) string {
		got := succeed(t, flags, "dead-letters", "replay", s.Broker, "--sources=scans", "-o", "json")
		return gjson.Get(got, "[sent,skipped.delivery_closed,unchecked]").Raw
	}

	require.Equal(t, "[2,0,2]", replay("--dry-run"))
	require.Contains(t, succeed(t, []string{s.Broker}, "dead-letters", "replay", "--sources=scans", "--dry-run"),
		"\nnote: 2 from the future may reopen a closed delivery, because the check is incomplete: the records cannot be decoded")
	require.Equal(t, "[2,0,2]", replay("--dry-run", withRegistry, "--schema-registry-token-file="+filepath.Join(t.TempDir(), "missing")))
	require.Equal(t, "[1,1,0]", replay(withRegistry))
	s.AwaitCounts(t, map[string]int{"DELIVERED": 1, "PICKED_UP": 1})
}

func TestAReplayOfFutureEventsNeedsNoProcessors(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, fromClock("closed", "DELIVERING", 66, 30), fromClock("closed", "DELIVERED", 60, 30), fromClock("underway", "PICKED_UP", 50, 30))
	s.AwaitDeadLetters(t, 2)
	require.Zero(t, s.Stop().Code)

	got := succeed(t, []string{s.Broker}, "dead-letters", "replay")

	require.Equal(t, "1 sent to delivery-events; skipped: 1 from the future whose deliveries have closed since\n", got)
}

func TestAnExportWithAClosingInTheFutureIsRejected(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	export := clitest.ExportHeader + clitest.ExportRow("a", "DELIVERED", -30*time.Minute)
	for _, got := range []clitest.Outcome{clitest.InvokeWithInput(t, export, "import", "-", s.Broker), s.Reconcile(t, export, "--as-of=now")} {
		require.NotZero(t, got.Code)
		require.Contains(t, got.Stdout+got.Stderr, "in the future: check the time zone")
	}
}

// Local times of UTC+1 are read as UTC. The closings count, and still show the wrong zone.
func TestAFeedThatIsAnHourAheadKeepsItsWarningsUntilItsZoneIsCorrected(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, topic := range []string{"delivery-events", "scans"} {
		t.Run(topic, func(t *testing.T) {
			t.Parallel()
			address, profile := kafkatest.StartBroker(t), filepath.Join(t.TempDir(), "scans.yaml")
			setZone := func(zone string) {
				clitest.WriteFile(t, profile, "name: scans\nevent: {delivery_id: delivery_id, status: status, occurred_at: at, zone: "+zone+"}\n")
			}
			setZone("UTC")
			flags := []string{"--profile=" + profile}
			if topic == "scans" {
				flags = []string{"--sources=scans=" + profile}
				kafkatest.MakeTopic(t, address, topic, 1, nil)
			}
			s := clitest.ServeAt(t, address, "1", flags...)
			const deliveries = 120
			now := time.Now().UTC().Truncate(time.Second)
			var records []clitest.Record
			add := func(id, status string, ago time.Duration) {
				records = append(records, clitest.Record{Key: id, Ago: ago, Value: fmt.Sprintf(`{"delivery_id":%q,"status":%q,"at":%q}`,
					id, status, now.Add(time.Hour-ago).Format(time.DateTime))})
			}
			for i := deliveries; i > 0; i-- {
				if i%4 == 0 { // the closings are the majority, on which the warning about the shift depends
					add(fmt.Sprint("D-", i), "CREATED", time.Duration(i)*time.Minute+30*time.Second)
				}
				add(fmt.Sprint("D-", i), "DELIVERED", time.Duration(i)*time.Minute)
			}
			clitest.SendTo(t, address, topic, records...)
			s.AwaitCounts(t, map[string]int{"DELIVERED": deliveries})
			s.Await(t, `"type":"event_time_shifted"`)
			s.Await(t, `"type":"events_refused"`)

			require.Zero(t, s.Stop().Code)
			flags = append(flags, s.Broker)
			succeed(t, flags, "leave", "--instance-id=one")
			setZone("Africa/Lagos")
			s = clitest.ServeAt(t, address, "1", flags[0], "--accept-new-meaning")
			clitest.Eventually(t, "reread runs with the new zone", func() (string, bool) {
				got := clitest.Invoke(t, append([]string{"reread"}, flags...)...)
				return got.Stdout + got.Stderr, got.Code == 0
			})
			clitest.Eventually(t, "the closing has its exact time", func() (string, bool) {
				got := s.DeliveryField(t, "D-100", "closed_at")
				return got, got == now.Add(-100*time.Minute).Format(time.RFC3339)
			})
			succeed(t, flags, "verify", "--from=events")
		})
	}
}

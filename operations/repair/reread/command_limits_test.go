package reread_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// listOf returns one record with the events of several.
func listOf(records ...clitest.Record) clitest.Record {
	values := make([]string, len(records))
	for i, r := range records {
		values[i] = r.Value
	}
	return clitest.Record{Key: "list", Value: "[" + strings.Join(values, ",") + "]"}
}

// Each event counts twice towards the limit: as it was read, and as it is read now.
func TestRereadLeavesOutAnIDWithTooManyRecords(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	heartbeats := listOf(slices.Repeat([]clitest.Record{scan("ping", "CREATED", time.Hour)}, 8400)...)
	s := correctedShop(t, byDestination, 2, append(slices.Repeat([]clitest.Record{heartbeats}, 6), scan("A", "CREATED", time.Minute))...)
	const advice = `left out 1 delivery ID with over 100000 records, such as "ping", so nothing was settled: if the table should not have them, ` +
		"run deliverystat remove with each, then deliverystat warnings acknowledge profile_changed"

	dry, got := s.reread("--dry-run"), s.reread()

	require.Equal(t, []int{1, 1}, []int{dry.Code, got.Code})
	require.Regexp(t, `(?s)would correct 1 delivery\..*\nFor example:\n  A: region north -> south\n`, dry.Stdout)
	require.Contains(t, dry.Stderr, advice)
	require.Contains(t, got.Stderr, advice)
	s.awaitState(2, 0, profileChanged)
	require.Equal(t, map[string]int64{"north": 1, "south": 1}, s.regions())

	for _, repair := range [][]string{
		{"remove", "ping", "--reason=heartbeat", s.Broker, s.flags[0]},
		{"warnings", "acknowledge", "profile_changed", "--note=removed", s.Broker},
	} {
		done := clitest.Invoke(t, repair...)
		require.Zero(t, done.Code, done.Stderr)
	}
	s.awaitState(1, 0)
	require.Equal(t, map[string]int64{"south": 1}, s.regions())
}

func TestRereadKeepsOnlyTheEventsOfAListThatHaveBecomeInvalid(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	invalid := scan("invalid", "CREATED", time.Minute)
	invalid.Value = strings.Replace(invalid.Value, "}", `,"phase":{}}`, 1)
	s := correctedShop(t, "{delivery_id: parcel, status: [phase, state], occurred_at: at, zone: UTC, region: to}", 3,
		listOf(scan("A", "CREATED", time.Minute), invalid, scan("B", "CREATED", time.Minute)))

	got := s.reread()

	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "  1 still invalid (wrong_type)")
	s.awaitState(3, 0, inDoubt)
	require.Equal(t, map[string]int64{"north": 1, "south": 2}, s.regions())
}

// Times of Seoul were read as UTC. Stream time stays nine hours ahead, so the window has lost a closing of 20 hours ago.
func TestRereadDoubtsWhatAStreamTimeInTheFutureHasExpired(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	inSeoul := func(id, status string, ago time.Duration) clitest.Record {
		r := scan(id, status, ago-9*time.Hour)
		r.Ago = ago
		return r
	}
	address := clitest.Install(t)
	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	s := &shop{t: t, profile: t.TempDir() + "/orders.yaml"}
	s.flags = []string{"--sources=orders=" + s.profile}
	clitest.SendTo(t, address, "orders", inSeoul("closed", "DELIVERED", 20*time.Hour), inSeoul("live", "CREATED", time.Minute))
	s.setProfile(byDepot)
	s.Served = clitest.ServeInstalled(t, address, s.flags[0], "--max-future=10h")
	s.Await(t, `"live":1`)
	require.Zero(t, s.Stop().Code)
	s.setProfile(strings.Replace(byDepot, "UTC", "Asia/Seoul", 1))
	s.Served = clitest.ServeInstalled(t, address, s.flags[0], "--max-future=10h")

	got := s.reread()

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, `note: 1 delivery may still be counted wrongly ("closed")`)
}

// The import is no old reading of the source's event, so it does not show that the event was replaced.
func TestRereadDoubtsALostEventDespiteAnImportAtItsTime(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, pickup := newShop(t, 1, byDepot, "--dimensions=region"), scan("A", "PICKED_UP", time.Minute)
	clitest.SendTo(t, s.Address, "orders", pickup)
	s.awaitState(1, 0)
	s.restart(func() {
		s.deleteAll("delivery-events")
		s.setProfile(byDestination)
	})
	at := strings.Replace(strings.Split(pickup.Value, `"`)[11], " ", "T", 1) + "Z"
	clitest.Send(t, s.Address, clitest.Record{Key: "A", Value: fmt.Sprintf(`{"deliverystat_correction":{"kind":"import","by":"desk","reason":"test","as_of":%[1]q},`+
		`"delivery_id":"A","status":"PICKED_UP","occurred_at":%[1]q}`, at)})

	got := s.reread()

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, `note: 1 delivery may still be counted wrongly ("A")`)
}

func TestRereadChangesNothingIfTheEndingsAreUnreadable(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newAgedShop(t, "720h", 1, 1, aged("A", "phase", "CREATED", time.Hour), aged("B", "status", "CREATED", time.Minute))
	s.client = kafkatest.ClientOf(t, s.Address)
	clitest.Eventually(t, "the first delivery has left an ending", func() (string, bool) {
		ends := s.ends("delivery-endings")
		return fmt.Sprint(ends), ends[0] > 0
	})
	s.deleteAll("delivery-endings")

	before := s.ends("delivery-events")

	got := s.reread()

	require.Equal(t, 2, got.Code, got.Stderr)
	require.Contains(t, got.Stderr, "delivery-endings")
	require.Equal(t, before, s.ends("delivery-events"))
}

func TestARejectedReplacementIsNotReplayed(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Record{Key: "a", Value: `{"deliverystat_correction":{"kind":"replace"},"delivery_id":"a"}`})
	s.AwaitDeadLetters(t, 1)

	got := clitest.Invoke(t, "dead-letters", "replay", s.Broker)

	require.Equal(t, "0 sent; skipped: 1 replacements (deliverystat reread sends those that are still needed)\n", got.Stdout)
}

func TestRereadCountsTheEventsOfARejectedList(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, list := newShop(t, 1, byDepot), scan("list", "CREATED", time.Minute)
	list.Value = strings.Replace(list.Value, `"list"`, `["x"`+strings.Repeat(`,"x"`, 10_000)+`]`, 1)
	clitest.SendTo(t, s.Address, "orders", scan("A", "CREATED", time.Minute), list)
	s.awaitState(1, 10_001, "events_refused/unreadable")

	got := s.reread()

	require.Equal(t, 1, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "  10001 still invalid (unreadable)")
	s.awaitState(1, 10_001, "events_refused/unreadable")
}

func TestRereadNotesOnlyTheMissingFieldsThatAreCounted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for dimension, want := range map[string][]string{"region": {"promised_by", "region"}, "service": {"promised_by"}} {
		t.Run(dimension, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 1, "{delivery_id: parcel, status: state, occurred_at: at, zone: UTC, region: depot, promised_by: to}", "--dimensions="+dimension)
			var records []clitest.Record
			for _, id := range []string{"A", "B", "C"} {
				r := scan(id, "CREATED", time.Minute)
				r.Value = strings.Replace(r.Value, `"north"`, "{}", 1)
				records = append(records, r)
			}
			clitest.SendTo(t, s.Address, "orders", records...)
			s.awaitState(3, 0, slices.Repeat([]string{"field_missing/unreadable"}, len(want))...)

			var noted []string
			for _, note := range regexp.MustCompile(`note: field_missing stays recorded for (\w+) of orders`).FindAllStringSubmatch(s.reread().Stdout, -1) {
				noted = append(noted, note[1])
			}

			require.ElementsMatch(t, want, noted)
		})
	}
}

package reread_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

const (
	byDepot        = "{delivery_id: parcel, status: state, occurred_at: at, zone: UTC, region: depot}"
	byDestination  = "{delivery_id: parcel, status: state, occurred_at: at, zone: UTC, region: to}"
	profileChanged = "profile_changed/profile_changed"
)

// scan returns an event of a parcel from the depot north to south, whose record is as old as the event.
func scan(id, status string, ago time.Duration) clitest.Record {
	return clitest.Record{Key: id, Ago: ago, Value: fmt.Sprintf(`{"parcel":%q,"state":%q,"at":%q,"depot":"north","to":"south"}`, id, status, time.Now().Add(-ago).UTC().Format(time.DateTime))}
}

// regions returns the live deliveries by region.
func (s *shop) regions() map[string]int64 {
	s.t.Helper()
	_, body := clitest.Get(s.t, "http://"+s.HTTP+"/v1/counts?by=region")
	live := map[string]int64{}
	for _, group := range gjson.Get(body, "groups").Array() {
		if n := group.Get("live").Int(); n > 0 {
			live[group.Get("region").String()] = n
		}
	}
	return live
}

// correctedShop has counted the records by depot, with that many live deliveries, and was restarted with another mapping.
func correctedShop(t *testing.T, event string, live int64, records ...clitest.Record) *shop {
	t.Helper()
	s := newShop(t, 1, byDepot, "--dimensions=region")
	clitest.SendTo(t, s.Address, "orders", records...)
	s.awaitState(live, 0)
	s.setProfile(event)
	require.Contains(t, clitest.Invoke(t, "topics", "check", s.Broker, s.flags[0], "--dimensions=region").Stdout, "note: the profile of source orders has changed")
	s.restart(func() {})
	_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/counts")
	require.Equal(t, "profile_changed", gjson.Get(body, "warnings.0.type").String(), "as soon as the replica is ready")
	return s
}

func TestRereadReplacesOnceAndCanBeUndone(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := correctedShop(t, byDestination, 2, scan("A", "CREATED", time.Hour), scan("A", "PICKED_UP", time.Minute), scan("B", "CREATED", time.Minute))

	got := s.repair(s.awaitState(2, 0, profileChanged))

	require.Zero(t, got.Code, got.Stderr)
	require.Equal(t, "This run has corrected 2 deliveries.\n\nFor example:\n  A: region north -> south\n  B: region north -> south\n\n"+
		"orders: read 3 records and 0 dead letters, published 3 events to delivery-events\n", got.Stdout)
	s.awaitState(2, 0)
	require.Equal(t, map[string]int64{"south": 2}, s.regions())
	s.RequireVerified(t, s.flags...)
	explained := clitest.Invoke(t, slices.Concat([]string{"explain", "B", s.Broker}, s.flags)...)
	require.Zero(t, explained.Code, explained.Stdout)
	require.Regexp(t, `replaced +reread retracts the events at \[\S+Z\] and adds \[CREATED at \S+Z\]`, explained.Stdout)

	written := s.ends("delivery-events")
	require.Contains(t, s.reread().Stdout, "corrected 0 deliveries.")
	require.Equal(t, written, s.ends("delivery-events"))

	s.restart(func() { s.setProfile(byDepot) })
	require.Zero(t, s.repair(s.awaitState(2, 0, profileChanged)).Code)
	s.awaitState(2, 0)
	require.Equal(t, map[string]int64{"north": 2}, s.regions())
}

func TestRereadSinceRetractsNothingEarlierAndLeavesTheWarning(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := correctedShop(t, byDestination, 2, scan("early", "CREATED", time.Hour), scan("late", "CREATED", time.Minute))

	got := s.reread("--since=10m")

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "note: the warning profile_changed stays")
	s.awaitState(2, 0, profileChanged)
	require.Equal(t, map[string]int64{"north": 1, "south": 1}, s.regions())
}

func TestRereadKeepsWhatItCannotReadAgainAndSaysSo(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	unreadable := scan("unreadable", "CREATED", time.Minute)
	unreadable.Value = unreadable.Value[:len(unreadable.Value)-1] + `,"phase":{}}`
	s := newShop(t, 1, byDepot, "--dimensions=region")
	clitest.SendTo(t, s.Address, "orders", scan("expired", "CREATED", time.Hour))
	s.awaitState(1, 0)
	s.deleteAll("orders")
	clitest.SendTo(t, s.Address, "orders", unreadable, scan("retained", "CREATED", time.Minute))
	s.awaitState(3, 0)
	s.restart(func() {
		s.setProfile("{delivery_id: parcel, status: [phase, state], occurred_at: at, zone: UTC, region: to}")
	})

	got := s.reread()

	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "  1 still invalid (wrong_type)")
	require.Regexp(t, `note: 2 deliveries may still be counted wrongly \("expired"\), .*\nnote: .*: run deliverystat reconcile FILE `, got.Stdout)
	s.awaitState(3, 0, inDoubt)
	require.Equal(t, map[string]int64{"north": 2, "south": 1}, s.regions())
}

// The correction is stamped just after the pickup as it was read, nine hours early.
func TestRereadKeepsACorrectionAheadOfTheEventsThatItCorrected(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, "{delivery_id: parcel, status: state, occurred_at: at, zone: Asia/Seoul}")
	clitest.SendTo(t, s.Address, "orders", scan("lost", "PICKED_UP", time.Hour), scan("live", "CREATED", time.Minute))
	s.awaitState(2, 0)
	applied := s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("live", "CREATED", 9*time.Hour+time.Minute),
		s.flags[0], "--as-of=now", "--apply", "--close-missing=CANCELLED", "--override=mass-close,mass-change,age,zone")
	require.Zero(t, applied.Code, applied.Stdout+applied.Stderr)
	s.awaitState(1, 0)
	s.restart(func() { s.setProfile("{delivery_id: parcel, status: state, occurred_at: at, zone: UTC}") })

	got := s.reread()

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "note: 1 delivery may still be counted wrongly")
	require.EqualValues(t, 1, s.awaitState(1, 0, inDoubt).Get("closed.CANCELLED").Int())
	require.Contains(t, s.reread().Stdout, "corrected 0 deliveries.")
}

func TestRereadRefusesAPromiseThatTheProcessorsDoNotRead(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, byDepot)
	s.setProfile(byDepot[:len(byDepot)-1] + ", promised_by: due}")

	got := s.reread()

	require.Equal(t, 2, got.Code, got.Stdout)
	require.Contains(t, got.Stderr, "differ from those of the running processors")
}

func TestADryRunTriesAnyProfileOnTheInput(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const lifecycle = "\nlifecycle: [{name: CREATED}, {name: AT_HUB%s}, {name: DELIVERED, terminal: true}]"
	address := kafkatest.StartBroker(t)
	s := &shop{t: t, client: kafkatest.ClientOf(t, address), profile: filepath.Join(t.TempDir(), "orders.yaml")}
	s.flags = []string{"--profile=" + s.profile}
	s.setProfile(byDepot + fmt.Sprintf(lifecycle, ""))
	s.Served = clitest.ServeAt(t, address, "2", s.flags...)
	hub := clitest.Record{Key: "hub", Value: `{"parcel":"hub","state":"AT_HUB","at":"` + time.Now().UTC().Format(time.DateTime) + `"}`}
	clitest.Send(t, address, scan("A", "CREATED", time.Minute), hub)
	s.awaitState(2, 0)
	written := s.ends("delivery-events")
	s.setProfile(byDestination + fmt.Sprintf(lifecycle, ", terminal: true"))

	got := s.reread("--dry-run")

	require.Zero(t, got.Code, got.Stderr)
	require.Regexp(t, `(?s)would correct 2 deliveries\..*\nFor example:\n  A: region north -> south\n  hub: closed_at none -> `, got.Stdout)
	require.Contains(t, got.Stdout, "note: the processors have another profile")
	require.Equal(t, 2, s.reread().Code)
	require.Equal(t, written, s.ends("delivery-events"))
}

// newTwoSourceShop has the sources orders, which is read by depot, and other.
func newTwoSourceShop(t *testing.T, otherEvent string) *shop {
	t.Helper()
	address, directory := kafkatest.StartBroker(t), t.TempDir()
	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	kafkatest.MakeTopic(t, address, "other", 1, nil)
	s := &shop{t: t, client: kafkatest.ClientOf(t, address), profile: filepath.Join(directory, "orders.yaml"), serveFlags: []string{"--dimensions=region"}}
	clitest.WriteFile(t, filepath.Join(directory, "other.yaml"), "name: other\nevent: "+otherEvent+"\n")
	s.flags = []string{"--sources=orders=" + s.profile + ",other=" + filepath.Join(directory, "other.yaml")}
	s.setProfile(byDepot)
	s.Served = clitest.ServeAt(t, address, "2", slices.Concat(s.flags, s.serveFlags)...)
	return s
}

// awaitInput waits until the input has that many events. A duplicate does not show in the counts.
func (s *shop) awaitInput(n int) {
	s.t.Helper()
	clitest.Eventually(s.t, "the input has the events", func() (string, bool) {
		_, metrics := clitest.Get(s.t, "http://"+s.Admin+"/metrics")
		var sum float64
		for _, m := range regexp.MustCompile(`(?m)^deliverystat_events_total\{result="(?:applied|duplicate|stale)"\} (\S+)`).FindAllStringSubmatch(metrics, -1) {
			sum += gjson.Parse(m[1]).Num
		}
		return fmt.Sprint(sum), sum == float64(n)
	})
}

func TestRereadOfOneSourceKeepsTheSameEventOfAnother(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, both := newTwoSourceShop(t, byDepot), scan("both", "CREATED", time.Minute)
	clitest.SendTo(t, s.Address, "orders", both, scan("one", "CREATED", time.Minute))
	clitest.SendTo(t, s.Address, "other", both)
	s.awaitInput(3)
	s.restart(func() { s.setProfile(byDepot[:len(byDepot)-1] + ", except: {depot: [north]}}") })

	require.Contains(t, s.reread("orders").Stdout, "note: the warning profile_changed stays")
	counts := s.awaitState(1, 0, profileChanged)

	require.Zero(t, s.repair(counts).Code)
	s.awaitState(1, 0)
}

func TestRereadEndsTheWarningOfASourceThatWasRemovedSince(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newTwoSourceShop(t, byDepot)
	clitest.SendTo(t, s.Address, "orders", scan("A", "CREATED", time.Minute))
	s.awaitState(1, 0)
	s.restart(func() { s.setProfile(byDestination) })
	s.restart(func() { s.flags[0] = regexp.MustCompile("orders=[^,]*,").ReplaceAllString(s.flags[0], "") })

	got := s.repair(s.awaitState(1, 0, profileChanged))

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "note: 1 delivery may still be counted wrongly")
	s.awaitState(1, 0, inDoubt)
}

// After a rebuild, the source other is the former input, and has what an earlier profile has read of orders.
func TestRereadPrefersASourceToItsCopyInAFormerInput(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newTwoSourceShop(t, "{}")
	for offset := range 20 {
		original := scan(fmt.Sprint("P", offset), "CREATED", time.Minute)
		clitest.SendTo(t, s.Address, "orders", original)
		clitest.SendTo(t, s.Address, "other", clitest.Record{
			Key:     original.Key,
			Headers: map[string]string{"deliverystat.source.topic": "orders", "deliverystat.source.partition": "0", "deliverystat.source.offset": strconv.Itoa(offset)},
			Value:   fmt.Sprintf(`{"delivery_id":%q,"status":"CREATED","occurred_at":"%sZ","region":"north"}`, original.Key, strings.Replace(gjson.Get(original.Value, "at").Str, " ", "T", 1)),
		})
	}
	s.awaitInput(40)
	s.restart(func() { s.setProfile(byDestination) })

	require.Zero(t, s.repair(s.awaitState(20, 0, profileChanged)).Code)

	s.awaitState(20, 0)
	require.Equal(t, map[string]int64{"south": 20}, s.regions())
	require.Contains(t, s.reread().Stdout, "corrected 0 deliveries.")
}

func TestRereadRetractsNothingAtATimeThatTheInputHasLost(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s, pickup := newTwoSourceShop(t, byDepot), scan("A", "PICKED_UP", time.Minute)
	clitest.SendTo(t, s.Address, "orders", pickup, scan("B", "CREATED", time.Minute))
	clitest.SendTo(t, s.Address, "other", clitest.Record{Key: "A", Value: strings.Replace(pickup.Value, "PICKED_UP", "DELIVERED", 1)})
	s.awaitInput(3)
	clitest.Eventually(t, "the replica has seen the transaction markers, which retention deletes only after days", func() (string, bool) {
		counts := s.awaitState(1, 0)
		return counts.Raw, counts.Get("as_of.sources.#.position").Raw == `["0:2","0:1"]`
	})
	s.deleteAll("other")
	s.deleteAll("delivery-events")

	got := s.reread()

	require.Zero(t, got.Code, got.Stderr)
	require.EqualValues(t, 1, s.awaitState(1, 0).Get("closed.DELIVERED").Int())
}

func TestRereadDoubtsARemovalThatStaysWithTheWrongID(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, byDepot)
	clitest.SendTo(t, s.Address, "orders", scan("A", "CREATED", time.Minute))
	s.awaitState(1, 0)
	require.Zero(t, clitest.Invoke(t, "remove", "A", "--reason=test", s.Broker, s.flags[0]).Code)
	s.restart(func() { s.setProfile(strings.Replace(byDepot, "parcel", "depot", 1)) })

	require.Contains(t, s.reread().Stdout, "note: 1 delivery may still be counted wrongly")
}

// The reach of a table that has just been migrated is only a day ago.
func TestRereadMovesALiveDeliveryThatIsOlderThanTheReach(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := clitest.Install(t)
	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	s := &shop{t: t, client: kafkatest.ClientOf(t, address), profile: filepath.Join(t.TempDir(), "orders.yaml")}
	s.flags = []string{"--sources=orders=" + s.profile}
	s.setProfile(byDepot)
	clitest.Send(t, address, aged("first", "status", "CANCELLED", 100*time.Hour))
	records := []clitest.Record{scan("old", "CREATED", 50*time.Hour), scan("evicted", "DELIVERED", 40*time.Hour), scan("new", "CREATED", time.Minute)}
	for i := range records {
		records[i].Value = strings.Replace(records[i].Value, "}", fmt.Sprintf(`,"number":"N%d"}`, i), 1)
	}
	clitest.SendTo(t, address, "orders", records...)
	s.Served = clitest.ServeInstalled(t, address, s.flags[0])
	s.awaitInput(4)
	require.Zero(t, s.Stop().Code)
	clitest.Unmigrate(t, address, 3)
	s.Served = clitest.ServeAt(t, address, "1", s.flags[0])

	for id, field := range [...]string{"number", "parcel"} {
		require.Zero(t, s.Stop().Code)
		s.setProfile(strings.Replace(byDepot, "parcel", field, 1))
		s.Served = clitest.ServeInstalled(t, address, s.flags[0], "--accept-new-meaning")

		got := s.reread()

		require.Zero(t, got.Code, got.Stderr)
		s.awaitState(2, 0)
		require.Equal(t, "CREATED", s.DeliveryField(t, [...]string{"N0", "old"}[id], "status"))
	}
}

func TestRereadMovesDeliveriesToThePartitionsOfAnotherPartitioner(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, byDepot)
	send := func(status string, ago time.Duration) {
		for i := range 20 {
			clitest.SendTo(t, s.Address, "orders", scan(fmt.Sprint("P", i), status, ago))
		}
	}
	send("CREATED", time.Hour)
	s.awaitState(20, 0)
	s.restart(func() {
		s.flags, s.serveFlags = append(s.flags, "--key-partitioner=crc32"), []string{"--accept-new-meaning"}
	})
	send("PICKED_UP", time.Minute)
	s.awaitInput(20)

	got := s.repair(s.awaitState(28, 0, profileChanged)) // eight have two rows

	require.Zero(t, got.Code, got.Stderr)
	s.restart(func() {})
	require.EqualValues(t, 20, s.awaitState(20, 0).Get("counts.PICKED_UP").Int())
	s.RequireVerified(t, s.flags...)
}

// The ending has all three events, so the restart alone changes its outcome.
func TestRereadSummarizesAnEvictedDeliveryWhoseOutcomeTheRestartHasChanged(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const lifecycle = "\nlifecycle: [{name: DELIVERING}, {name: DELIVERED, terminal: true}, {name: FAILED, terminal: true%s}]"
	address := kafkatest.StartBroker(t)
	s := &shop{t: t, client: kafkatest.ClientOf(t, address), profile: filepath.Join(t.TempDir(), "orders.yaml"), serveFlags: []string{"--accept-new-meaning"}}
	s.flags = []string{"--profile=" + s.profile}
	s.setProfile(byDepot + fmt.Sprintf(lifecycle, ", final: true"))
	s.Served = clitest.ServeAt(t, address, "2", s.flags...)
	for _, id := range []string{"A", "B"} {
		clitest.Send(t, address, scan(id, "FAILED", 72*time.Hour), scan(id, "DELIVERING", 71*time.Hour), scan(id, "DELIVERED", 70*time.Hour))
	}
	clitest.Send(t, address, scan("C", "DELIVERING", 0), scan("D", "DELIVERING", 0), scan("E", "DELIVERING", 0), scan("F", "DELIVERING", 0))
	s.awaitState(4, 0)
	s.restart(func() { s.setProfile(byDepot + fmt.Sprintf(lifecycle, "")) })

	require.Regexp(t, `(?s)corrected 2 deliveries\..*\nFor example:\n  A: status FAILED -> DELIVERED`, s.reread().Stdout)

	last := map[string]string{}
	for p, end := range s.ends("delivery-summaries") {
		for r, err := range kafka.Records(t.Context(), s.client, "delivery-summaries", int32(p), 0, end) {
			require.NoError(t, err)
			last[string(r.Key)] = gjson.GetBytes(r.Value, "outcome").Str
		}
	}
	require.Equal(t, map[string]string{"A": "DELIVERED", "B": "DELIVERED"}, last)
	require.Contains(t, s.reread().Stdout, "corrected 0 deliveries.")
}

// The deliveries arrived before the midnight that ends their promised day, and were reported after it.
func TestRereadCorrectsTheOnTimeRate(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const paths = "{delivery_id: parcel, status: state, occurred_at: at, "
	// In this zone, midnight was between two and three hours ago.
	midnight := time.Now().UTC().Add(-2 * time.Hour).Truncate(time.Hour)
	zone := time.FixedZone("", ((24-midnight.Hour()+12)%24-12)*3600)
	at := func(d time.Duration) string { return midnight.Add(d).In(zone).Format(time.RFC3339) }
	report := func(id, status string, reported, arrived time.Duration) clitest.Record {
		return clitest.Record{Key: id, Value: fmt.Sprintf(`{"parcel":%q,"state":%q,"at":%q,"arrived":%q,"due":%q}`, id, status, at(reported), at(arrived), at(-24*time.Hour))}
	}
	s := newShop(t, 1, paths+"promised_by: due}")
	clitest.SendTo(t, s.Address, "orders", report("A", "CREATED", -30*time.Hour, 0), report("A", "DELIVERED", time.Hour, -time.Hour),
		report("B", "DELIVERED", time.Hour, -time.Minute), report("C", "DELIVERED", time.Hour, time.Minute))
	rate := func(want string) {
		clitest.Eventually(t, "the promises are "+want, func() (string, bool) {
			_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/counts?promises=true")
			return body, strings.Contains(body, want)
		})
	}
	rate(`"on_time":0,"late":3`)

	s.restart(func() { s.setProfile(paths + "promised_by: {date: due}, closed_at: {DELIVERED: arrived}}") })
	got := s.repair(s.awaitState(0, 0, profileChanged))

	require.Zero(t, got.Code, got.Stderr)
	rate(`"on_time":2,"late":1`)
	s.RequireVerified(t, s.flags...)
}

package main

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

	"deliverystat/codecs"
	"deliverystat/processors/kafka"
)

const (
	byDepot        = "{delivery_id: parcel, status: state, occurred_at: at, zone: UTC, region: depot}"
	byDestination  = "{delivery_id: parcel, status: state, occurred_at: at, zone: UTC, region: to}"
	profileChanged = "profile_changed/profile_changed"
)

// scan returns an event of a parcel from the depot north to south, whose record is as old as the event.
func scan(id, status string, ago time.Duration) sent {
	return sent{key: id, ago: ago, value: fmt.Sprintf(`{"parcel":%q,"state":%q,"at":%q,"depot":"north","to":"south"}`, id, status, time.Now().Add(-ago).UTC().Format(time.DateTime))}
}

// regions returns the live deliveries by region.
func (s *shop) regions() map[string]int64 {
	s.t.Helper()
	_, body := get(s.t, "http://"+s.http+"/v1/counts?by=region")
	live := map[string]int64{}
	for _, group := range gjson.Get(body, "groups").Array() {
		if n := group.Get("live").Int(); n > 0 {
			live[group.Get("region").String()] = n
		}
	}
	return live
}

// correctedShop has counted the records by depot, with that many live deliveries, and was restarted with another mapping.
func correctedShop(t *testing.T, event string, live int64, records ...sent) *shop {
	t.Helper()
	s := newShop(t, 1, byDepot, "--dimensions=region")
	sendTo(t, s.address, "orders", records...)
	s.awaitState(live, 0)
	s.setProfile(event)
	require.Contains(t, invoke(t, "topics", "check", s.broker, s.flags[0], "--dimensions=region").stdout, "note: the profile of source orders has changed")
	s.restart(func() {})
	_, body := get(t, "http://"+s.http+"/v1/counts")
	require.Equal(t, "profile_changed", gjson.Get(body, "warnings.0.type").String(), "as soon as the replica is ready")
	return s
}

func TestRereadReplacesOnceAndCanBeUndone(t *testing.T) {
	t.Parallel()
	s := correctedShop(t, byDestination, 2, scan("A", "CREATED", time.Hour), scan("A", "PICKED_UP", time.Minute), scan("B", "CREATED", time.Minute))

	got := s.repair(s.awaitState(2, 0, profileChanged))

	require.Zero(t, got.code, got.stderr)
	require.Equal(t, "orders: read 3 records and 0 dead letters, published 3 events to delivery-events\n"+
		"corrected 2 deliveries\n  A: region north -> south\n  B: region north -> south\nsettled 0 rejected events and up to 0 skipped records\n", got.stdout)
	s.awaitState(2, 0)
	require.Equal(t, map[string]int64{"south": 2}, s.regions())
	s.requireVerified(t, s.flags...)
	explained := invoke(t, slices.Concat([]string{"explain", "B", s.broker}, s.flags)...)
	require.Zero(t, explained.code, explained.stdout)
	require.Regexp(t, `replaced +reread retracts the events at \[\S+Z\] and adds \[\S+Z CREATED\]`, explained.stdout)

	written := s.ends("delivery-events")
	require.Contains(t, s.reread().stdout, "corrected 0 deliveries\n")
	require.Equal(t, written, s.ends("delivery-events"))

	s.restart(func() { s.setProfile(byDepot) })
	require.Zero(t, s.repair(s.awaitState(2, 0, profileChanged)).code)
	s.awaitState(2, 0)
	require.Equal(t, map[string]int64{"north": 2}, s.regions())
}

func TestRereadSinceRetractsNothingEarlierAndLeavesTheWarning(t *testing.T) {
	t.Parallel()
	s := correctedShop(t, byDestination, 2, scan("early", "CREATED", time.Hour), scan("late", "CREATED", time.Minute))

	got := s.reread("--since=10m")

	require.Zero(t, got.code, got.stderr)
	require.Contains(t, got.stdout, "note: the warning profile_changed stays")
	s.awaitState(2, 0, profileChanged)
	require.Equal(t, map[string]int64{"north": 1, "south": 1}, s.regions())
}

func TestRereadKeepsWhatItCannotReadAgainAndSaysSo(t *testing.T) {
	t.Parallel()
	unreadable := scan("unreadable", "CREATED", time.Minute)
	unreadable.value = unreadable.value[:len(unreadable.value)-1] + `,"phase":{}}`
	s := newShop(t, 1, byDepot, "--dimensions=region")
	sendTo(t, s.address, "orders", scan("expired", "CREATED", time.Hour))
	s.awaitState(1, 0)
	s.deleteAll("orders")
	sendTo(t, s.address, "orders", unreadable, scan("retained", "CREATED", time.Minute))
	s.awaitState(3, 0)
	s.restart(func() {
		s.setProfile("{delivery_id: parcel, status: [phase, state], occurred_at: at, zone: UTC, region: to}")
	})

	got := s.reread()

	require.Equal(t, 1, got.code)
	require.Contains(t, got.stdout, "  1 still invalid (wrong_type)")
	require.Regexp(t, `note: 2 deliveries may still be counted wrongly \("expired"\), .*: run deliverystat reconcile FILE --apply`, got.stdout)
	require.Contains(t, got.stdout, "note: orders has lost records of deliveries that may still be live")
	s.awaitState(3, 0)
	require.Equal(t, map[string]int64{"north": 2, "south": 1}, s.regions())
}

// The correction is stamped just after the pickup as it was read, nine hours early.
func TestRereadKeepsACorrectionAheadOfTheEventsThatItCorrected(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, "{delivery_id: parcel, status: state, occurred_at: at, zone: Asia/Seoul}")
	sendTo(t, s.address, "orders", scan("lost", "PICKED_UP", time.Hour), scan("live", "CREATED", time.Minute))
	s.awaitState(2, 0)
	applied := s.reconcile(t, exportHeader+exported("live", "CREATED", 9*time.Hour+time.Minute),
		s.flags[0], "--as-of=now", "--apply", "--close-missing=CANCELLED", "--override=mass-close,mass-change,age,zone")
	require.Zero(t, applied.code, applied.stdout+applied.stderr)
	s.awaitState(1, 0)
	s.restart(func() { s.setProfile("{delivery_id: parcel, status: state, occurred_at: at, zone: UTC}") })

	got := s.reread()

	require.Zero(t, got.code, got.stderr)
	require.Contains(t, got.stdout, "note: 1 delivery may still be counted wrongly")
	require.EqualValues(t, 1, s.awaitState(1, 0).Get("closed.CANCELLED").Int())
	require.Contains(t, s.reread().stdout, "corrected 0 deliveries\n")
}

func TestRereadRefusesAPromiseThatTheProcessorsDoNotRead(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, byDepot)
	s.setProfile(byDepot[:len(byDepot)-1] + ", promised_by: due}")

	got := s.reread()

	require.Equal(t, 2, got.code, got.stdout)
	require.Contains(t, got.stderr, "differ from those of the running processors")
}

func TestADryRunTriesAnyProfileOnTheInput(t *testing.T) {
	t.Parallel()
	const lifecycle = "\nlifecycle: [{name: CREATED}, {name: AT_HUB%s}, {name: DELIVERED, terminal: true}]"
	address := startBroker(t)
	s := &shop{t: t, client: clientOf(t, address), profile: filepath.Join(t.TempDir(), "orders.yaml")}
	s.flags = []string{"--profile=" + s.profile}
	s.setProfile(byDepot + fmt.Sprintf(lifecycle, ""))
	s.served = serveAt(t, address, "2", s.flags...)
	hub := sent{key: "hub", value: `{"parcel":"hub","state":"AT_HUB","at":"` + time.Now().UTC().Format(time.DateTime) + `"}`}
	send(t, address, scan("A", "CREATED", time.Minute), hub)
	s.awaitState(2, 0)
	written := s.ends("delivery-events")
	s.setProfile(byDestination + fmt.Sprintf(lifecycle, ", terminal: true"))

	got := s.reread("--dry-run")

	require.Zero(t, got.code, got.stderr)
	require.Contains(t, got.stdout, "would correct 2 deliveries\n  A: region north -> south\n  hub: closed_at none -> ")
	require.Contains(t, got.stdout, "note: the processors have another profile")
	require.Equal(t, 2, s.reread().code)
	require.Equal(t, written, s.ends("delivery-events"))
}

// newTwoSourceShop has the sources orders, which is read by depot, and other.
func newTwoSourceShop(t *testing.T, otherEvent string) *shop {
	t.Helper()
	address, directory := startBroker(t), t.TempDir()
	makeTopic(t, address, "orders", 1, nil)
	makeTopic(t, address, "other", 1, nil)
	s := &shop{t: t, client: clientOf(t, address), profile: filepath.Join(directory, "orders.yaml"), serveFlags: []string{"--dimensions=region"}}
	write(t, filepath.Join(directory, "other.yaml"), "name: other\nevent: "+otherEvent+"\n")
	s.flags = []string{"--sources=orders=" + s.profile + ",other=" + filepath.Join(directory, "other.yaml")}
	s.setProfile(byDepot)
	s.served = serveAt(t, address, "2", slices.Concat(s.flags, s.serveFlags)...)
	return s
}

// awaitInput waits until the input has that many events. A duplicate does not show in the counts.
func (s *shop) awaitInput(n int) {
	s.t.Helper()
	eventually(s.t, "the input has the events", func() (string, bool) {
		_, metrics := get(s.t, "http://"+s.admin+"/metrics")
		var sum float64
		for _, m := range regexp.MustCompile(`(?m)^deliverystat_events_total\{result="(?:applied|duplicate|stale)"\} (\S+)`).FindAllStringSubmatch(metrics, -1) {
			sum += gjson.Parse(m[1]).Num
		}
		return fmt.Sprint(sum), sum == float64(n)
	})
}

func TestRereadOfOneSourceKeepsTheSameEventOfAnother(t *testing.T) {
	t.Parallel()
	s, both := newTwoSourceShop(t, byDepot), scan("both", "CREATED", time.Minute)
	sendTo(t, s.address, "orders", both, scan("one", "CREATED", time.Minute))
	sendTo(t, s.address, "other", both)
	s.awaitInput(3)
	s.restart(func() { s.setProfile(byDepot[:len(byDepot)-1] + ", except: {depot: [north]}}") })

	require.Contains(t, s.reread("orders").stdout, "note: the warning profile_changed stays")
	counts := s.awaitState(1, 0, profileChanged)

	require.Zero(t, s.repair(counts).code)
	s.awaitState(1, 0)
}

func TestRereadEndsTheWarningOfASourceThatWasRemovedSince(t *testing.T) {
	t.Parallel()
	s := newTwoSourceShop(t, byDepot)
	sendTo(t, s.address, "orders", scan("A", "CREATED", time.Minute))
	s.awaitState(1, 0)
	s.restart(func() { s.setProfile(byDestination) })
	s.restart(func() { s.flags[0] = regexp.MustCompile("orders=[^,]*,").ReplaceAllString(s.flags[0], "") })

	got := s.repair(s.awaitState(1, 0, profileChanged))

	require.Zero(t, got.code, got.stderr)
	require.Contains(t, got.stdout, "note: 1 delivery may still be counted wrongly")
	s.awaitState(1, 0)
}

// After a rebuild, the source other is the former input, and has what an earlier profile has read of orders.
func TestRereadPrefersASourceToItsCopyInAFormerInput(t *testing.T) {
	t.Parallel()
	s := newTwoSourceShop(t, "{}")
	for offset := range 20 {
		original := scan(fmt.Sprint("P", offset), "CREATED", time.Minute)
		sendTo(t, s.address, "orders", original)
		sendTo(t, s.address, "other", sent{
			key:     original.key,
			headers: map[string]string{"deliverystat.source.topic": "orders", "deliverystat.source.partition": "0", "deliverystat.source.offset": strconv.Itoa(offset)},
			value:   fmt.Sprintf(`{"delivery_id":%q,"status":"CREATED","occurred_at":"%sZ","region":"north"}`, original.key, strings.Replace(gjson.Get(original.value, "at").Str, " ", "T", 1)),
		})
	}
	s.awaitInput(40)
	s.restart(func() { s.setProfile(byDestination) })

	require.Zero(t, s.repair(s.awaitState(20, 0, profileChanged)).code)

	s.awaitState(20, 0)
	require.Equal(t, map[string]int64{"south": 20}, s.regions())
	require.Contains(t, s.reread().stdout, "corrected 0 deliveries\n")
}

func TestRereadRetractsNothingAtATimeThatTheInputHasLost(t *testing.T) {
	t.Parallel()
	s, pickup := newTwoSourceShop(t, byDepot), scan("A", "PICKED_UP", time.Minute)
	sendTo(t, s.address, "orders", pickup, scan("B", "CREATED", time.Minute))
	sendTo(t, s.address, "other", sent{key: "A", value: strings.Replace(pickup.value, "PICKED_UP", "DELIVERED", 1)})
	s.awaitInput(3)
	eventually(t, "the replica has seen the transaction markers, which retention deletes only after days", func() (string, bool) {
		counts := s.awaitState(1, 0)
		return counts.Raw, counts.Get("as_of.sources.#.position").Raw == `["0:2","0:1"]`
	})
	s.deleteAll("other")
	s.deleteAll("delivery-events")

	got := s.reread()

	require.Zero(t, got.code, got.stderr)
	require.EqualValues(t, 1, s.awaitState(1, 0).Get("closed.DELIVERED").Int())
}

func TestRereadDoubtsARemovalThatStaysWithTheWrongID(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, byDepot)
	sendTo(t, s.address, "orders", scan("A", "CREATED", time.Minute))
	s.awaitState(1, 0)
	require.Zero(t, invoke(t, "remove", "A", "--reason=test", s.broker, s.flags[0]).code)
	s.restart(func() { s.setProfile(strings.Replace(byDepot, "parcel", "depot", 1)) })

	require.Contains(t, s.reread().stdout, "note: 1 delivery may still be counted wrongly")
}

// The reach of a table that has just got its endings is only a day ago.
func TestRereadMovesALiveDeliveryThatIsOlderThanTheReach(t *testing.T) {
	t.Parallel()
	address := installVersion(t, codecs.Rules3)
	makeTopic(t, address, "orders", 1, nil)
	s := &shop{t: t, client: clientOf(t, address), profile: filepath.Join(t.TempDir(), "orders.yaml")}
	s.flags = []string{"--sources=orders=" + s.profile}
	s.setProfile(byDepot)
	send(t, address, aged("first", "status", "CANCELLED", 100*time.Hour))
	records := []sent{scan("old", "CREATED", 50*time.Hour), scan("evicted", "DELIVERED", 40*time.Hour), scan("new", "CREATED", time.Minute)}
	for i := range records {
		records[i].value = strings.Replace(records[i].value, "}", fmt.Sprintf(`,"number":"N%d"}`, i), 1)
	}
	sendTo(t, address, "orders", records...)
	s.served = serveInstalled(t, address, s.flags[0])
	s.awaitInput(4)

	for id, field := range [...]string{"number", "parcel"} {
		require.Zero(t, s.stop().code)
		require.Zero(t, invoke(t, "topics", "create", s.broker, "--partitions=1", "--replication-factor=1").code)
		s.setProfile(strings.Replace(byDepot, "parcel", field, 1))
		s.served = serveInstalled(t, address, s.flags[0], "--accept-new-meaning")

		got := s.reread()

		require.Zero(t, got.code, got.stderr)
		s.awaitState(2, 0)
		require.Equal(t, "CREATED", s.deliveryField(t, [...]string{"N0", "old"}[id], "status"))
	}
}

func TestRereadMovesDeliveriesToThePartitionsOfAnotherPartitioner(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, byDepot)
	send := func(status string, ago time.Duration) {
		for i := range 20 {
			sendTo(t, s.address, "orders", scan(fmt.Sprint("P", i), status, ago))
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

	require.Zero(t, got.code, got.stderr)
	s.restart(func() {})
	require.EqualValues(t, 20, s.awaitState(20, 0).Get("counts.PICKED_UP").Int())
	s.requireVerified(t, s.flags...)
}

// The ending has all three events, so the restart alone changes its outcome.
func TestRereadSummarizesAnEvictedDeliveryWhoseOutcomeTheRestartHasChanged(t *testing.T) {
	t.Parallel()
	const lifecycle = "\nlifecycle: [{name: DELIVERING}, {name: DELIVERED, terminal: true}, {name: FAILED, terminal: true%s}]"
	address := startBroker(t)
	s := &shop{t: t, client: clientOf(t, address), profile: filepath.Join(t.TempDir(), "orders.yaml"), serveFlags: []string{"--accept-new-meaning"}}
	s.flags = []string{"--profile=" + s.profile}
	s.setProfile(byDepot + fmt.Sprintf(lifecycle, ", final: true"))
	s.served = serveAt(t, address, "2", s.flags...)
	for _, id := range []string{"A", "B"} {
		send(t, address, scan(id, "FAILED", 72*time.Hour), scan(id, "DELIVERING", 71*time.Hour), scan(id, "DELIVERED", 70*time.Hour))
	}
	send(t, address, scan("C", "DELIVERING", 0), scan("D", "DELIVERING", 0), scan("E", "DELIVERING", 0), scan("F", "DELIVERING", 0))
	s.awaitState(4, 0)
	s.restart(func() { s.setProfile(byDepot + fmt.Sprintf(lifecycle, "")) })

	require.Contains(t, s.reread().stdout, "corrected 2 deliveries\n  A: status FAILED -> DELIVERED")

	last := map[string]string{}
	for p, end := range s.ends("delivery-summaries") {
		for r, err := range kafka.Records(t.Context(), s.client, "delivery-summaries", int32(p), 0, end) {
			require.NoError(t, err)
			last[string(r.Key)] = gjson.GetBytes(r.Value, "outcome").Str
		}
	}
	require.Equal(t, map[string]string{"A": "DELIVERED", "B": "DELIVERED"}, last)
	require.Contains(t, s.reread().stdout, "corrected 0 deliveries\n")
}

// The deliveries arrived before the midnight that ends their promised day, and were reported after it.
func TestRereadCorrectsTheOnTimeRate(t *testing.T) {
	t.Parallel()
	const paths = "{delivery_id: parcel, status: state, occurred_at: at, "
	// In this zone, midnight was between two and three hours ago.
	midnight := time.Now().UTC().Add(-2 * time.Hour).Truncate(time.Hour)
	zone := time.FixedZone("", ((24-midnight.Hour()+12)%24-12)*3600)
	at := func(d time.Duration) string { return midnight.Add(d).In(zone).Format(time.RFC3339) }
	report := func(id, status string, reported, arrived time.Duration) sent {
		return sent{key: id, value: fmt.Sprintf(`{"parcel":%q,"state":%q,"at":%q,"arrived":%q,"due":%q}`, id, status, at(reported), at(arrived), at(-24*time.Hour))}
	}
	s := newShop(t, 1, paths+"promised_by: due}")
	sendTo(t, s.address, "orders", report("A", "CREATED", -30*time.Hour, 0), report("A", "DELIVERED", time.Hour, -time.Hour),
		report("B", "DELIVERED", time.Hour, -time.Minute), report("C", "DELIVERED", time.Hour, time.Minute))
	rate := func(want string) {
		eventually(t, "the promises are "+want, func() (string, bool) {
			_, body := get(t, "http://"+s.http+"/v1/counts?promises=true")
			return body, strings.Contains(body, want)
		})
	}
	rate(`"on_time":0,"late":3`)

	s.restart(func() { s.setProfile(paths + "promised_by: {date: due}, closed_at: {DELIVERED: arrived}}") })
	got := s.repair(s.awaitState(0, 0, profileChanged))

	require.Zero(t, got.code, got.stderr)
	rate(`"on_time":2,"late":1`)
	s.requireVerified(t, s.flags...)
}

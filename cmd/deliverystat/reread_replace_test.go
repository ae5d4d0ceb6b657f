package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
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
	require.Regexp(t, `note: 2 deliveries may still be counted wrongly, .*: run deliverystat reconcile FILE --apply`, got.stdout)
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

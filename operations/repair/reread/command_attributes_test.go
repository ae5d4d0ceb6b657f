package reread_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

const (
	courierByID   = byDepot + "\nattributes: {courier: rider_id}"
	courierByName = byDepot + "\nattributes: {courier: rider}"
	attributeNote = "the mapping of the named attributes of orders has changed"
)

// ridden returns a scan with the ID of a rider, and with the name unless that is "".
func ridden(id, status string, ago time.Duration, riderID, name string) clitest.Record {
	r := scan(id, status, ago)
	r.Value = fmt.Sprintf(`%s,"rider_id":%q,"rider":%q}`, strings.TrimSuffix(r.Value, "}"), riderID, name)
	return r
}

// newEvictingShop has one partition, whose first record is old enough for closed rows to be evicted.
func newEvictingShop(t *testing.T, event string) *shop {
	t.Helper()
	address := clitest.Install(t)
	clitest.Send(t, address, clitest.OldEvent("first", "CREATED", 5*clitest.Day))
	return newShopAt(t, address, event)
}

// newShopAt is newShop on topics that exist.
func newShopAt(t *testing.T, address, event string) *shop {
	t.Helper()
	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	s := &shop{t: t, client: kafkatest.ClientOf(t, address), profile: filepath.Join(t.TempDir(), "orders.yaml")}
	s.flags = []string{"--sources=orders=" + s.profile}
	s.setProfile(event)
	s.Served = clitest.ServeInstalled(t, address, s.flags...)
	return s
}

// evict advances stream time with the live delivery "today", and waits until a delivered parcel has no row.
func (s *shop) evict(id string) {
	s.t.Helper()
	clitest.SendTo(s.t, s.Address, "orders", scan("today", "CREATED", time.Minute))
	clitest.Eventually(s.t, id+" is evicted", func() (string, bool) {
		today, status := s.DeliveryField(s.t, "today", "status"), s.DeliveryField(s.t, id, "status")
		return today + " " + status, today == "CREATED" && status != "DELIVERED"
	})
}

// remap restarts the service with other attributes, and waits for the note about them.
func (s *shop) remap(event string) {
	s.t.Helper()
	require.Zero(s.t, s.Stop().Code)
	s.setProfile(event)
	s.Served = clitest.ServeInstalled(s.t, s.Address, s.flags...)
	s.awaitAttributeNote(true)
}

func (s *shop) statusNotes() string {
	s.t.Helper()
	return gjson.Get(clitest.Invoke(s.t, slices.Concat([]string{"status", s.Broker, "--output=json"}, s.flags)...).Stdout, "notes").Raw
}

func (s *shop) awaitAttributeNote(want bool) {
	s.t.Helper()
	clitest.Eventually(s.t, fmt.Sprint("status has the note about attributes: ", want), func() (string, bool) {
		notes := s.statusNotes()
		return notes, strings.Contains(notes, attributeNote) == want
	})
}

func (s *shop) awaitCouriers(want map[string]string) {
	s.t.Helper()
	for id, courier := range want {
		clitest.Eventually(s.t, id+" has the courier "+courier, func() (string, bool) {
			_, body := clitest.Get(s.t, "http://"+s.HTTP+"/v1/deliveries/"+id)
			return body, gjson.Get(body, "delivery_id").Str == id && gjson.Get(body, "attributes.courier").Str == courier
		})
	}
}

func (s *shop) repairCourier(id, status string, ago time.Duration, courier string) {
	s.t.Helper()
	export := "delivery_id,status,updated_at,attr_courier\n" + clitest.WithFields(clitest.ExportRow(id, status, ago), courier)
	got := s.Reconcile(s.t, export, s.flags[0], "--as-of=now", "--repair", "--partial")
	require.Zero(s.t, got.Code, got.Stdout+got.Stderr)
	s.awaitCouriers(map[string]string{id: courier})
}

func TestRereadCorrectsAWronglyMappedAttribute(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const hour = time.Hour
	s := newEvictingShop(t, courierByID)
	clitest.SendTo(t, s.Address, "orders",
		ridden("evicted", "ASSIGNED", 3*clitest.Day+hour, "17", "Kim"), ridden("evicted", "DELIVERED", 3*clitest.Day, "", ""),
		ridden("closed", "ASSIGNED", 3*hour, "17", "Kim"), ridden("closed", "DELIVERED", 2*hour, "18", "Lee"),
		ridden("live", "ASSIGNED", 2*hour, "99", "Ahn"), ridden("nameless", "ASSIGNED", 2*hour, "17", ""),
		ridden("earlier", "ASSIGNED", 2*hour, "17", "Kim"), ridden("earlier", "PICKED_UP", hour, "18", ""),
		ridden("repaired", "ASSIGNED", 2*hour, "17", "Kim"), ridden("right", "ASSIGNED", hour, "Park", "Park"))
	s.evict("evicted")
	s.awaitState(7, 0)
	s.repairCourier("repaired", "ASSIGNED", hour, "Choi")
	s.awaitAttributeNote(false)

	s.remap(courierByName)
	s.awaitState(7, 0)
	require.Contains(t, s.reread("--dry-run").Stdout, "would correct 5 deliveries")
	got := s.reread()

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, "corrected 5 deliveries")
	require.Contains(t, got.Stdout, "live: another courier")
	s.awaitCouriers(map[string]string{"live": "Ahn", "nameless": "", "earlier": "Kim", "repaired": "Choi", "right": "Park", "closed": "Lee"})
	s.AwaitSummarized(t, "attributes.courier", map[string]string{"evicted": "17 Kim", "closed": "18 Lee"})
	explained := clitest.Invoke(t, "explain", s.Broker, "live").Stdout
	require.Contains(t, explained, "because its latest event is orders/0/4")
	require.Contains(t, explained, `reread has read the attributes again, and retracts courier="99"`)
	s.awaitAttributeNote(false)
	s.awaitState(7, 0)
	s.RequireVerified(t, s.flags...)
	written := s.ends("delivery-events")
	require.Contains(t, s.reread().Stdout, "corrected 0 deliveries")
	require.Equal(t, written, s.ends("delivery-events"))

	s.remap(courierByID)
	require.Zero(t, s.reread().Code)
	s.awaitCouriers(map[string]string{"live": "99", "nameless": "17", "earlier": "18", "repaired": "Choi", "closed": "18"})
	s.AwaitSummarized(t, "attributes.courier", map[string]string{"evicted": "17 Kim 17", "closed": "18 Lee 18"})
}

func TestRereadSinceLeavesTheNoteAboutAttributes(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, courierByID)
	clitest.SendTo(t, s.Address, "orders", ridden("early", "ASSIGNED", time.Hour, "17", "Kim"), ridden("late", "ASSIGNED", time.Minute, "18", "Lee"))
	s.awaitState(2, 0)
	s.remap(courierByName)

	got := s.reread("--since=10m")

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	s.awaitCouriers(map[string]string{"early": "17", "late": "Lee"})
	s.Await(t, `"live":2`)
	require.Contains(t, s.statusNotes(), attributeNote)
}

func TestRereadKeepsARepairedAttributeWhileItReplacesTheEvents(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, event := range map[string]string{
		"another region": byDestination, "other times": strings.Replace(byDepot, "UTC", "Etc/GMT-1", 1),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 1, courierByID, "--dimensions=region")
			clitest.SendTo(t, s.Address, "orders", ridden("repaired", "ASSIGNED", 2*time.Hour, "17", "Kim"), ridden("other", "ASSIGNED", time.Hour, "17", "Kim"))
			s.awaitState(2, 0)
			s.repairCourier("repaired", "ASSIGNED", time.Hour, "Choi")
			s.restart(func() { s.setProfile(event + "\nattributes: {courier: rider}") })

			got := s.reread()

			require.Zero(t, got.Code, got.Stdout+got.Stderr)
			s.awaitCouriers(map[string]string{"other": "Kim", "repaired": "Choi"})
			require.Contains(t, s.reread().Stdout, "corrected 0 deliveries")
		})
	}
}

// The row has lost its values with its eviction, so the new summary takes the repaired ones from the input.
func TestTheNewSummaryOfAnEvictedDeliveryKeepsWhatReconcileHasWritten(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const old = 3 * clitest.Day
	s := newEvictingShop(t, byDepot+"\nattributes: {courier: rider_id, van: depot}")
	for _, id := range []string{"repaired", "closed-by-export"} {
		clitest.SendTo(t, s.Address, "orders", ridden(id, "ASSIGNED", old+time.Hour, "17", "Kim"))
	}
	s.awaitState(3, 0)
	s.repairCourier("repaired", "ASSIGNED", old+time.Minute, "Choi")
	export := "delivery_id,status,occurred_at,attr_courier\n" + clitest.WithFields(clitest.ExportRow("closed-by-export", "DELIVERED", old), "Lee")
	require.Zero(t, s.Reconcile(t, export, s.flags[0], "--as-of=now", "--repair", "--partial").Code)
	clitest.SendTo(t, s.Address, "orders", scan("repaired", "DELIVERED", old))
	s.evict("repaired")
	s.remap(byDepot + "\nattributes: {courier: rider, van: to}")

	got := s.reread()

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	s.AwaitSummarized(t, "attributes.van", map[string]string{"repaired": "north south", "closed-by-export": "north south"})
	s.AwaitSummarized(t, "attributes.courier", map[string]string{"repaired": "Choi Choi", "closed-by-export": "Lee Lee"})
	require.Contains(t, s.reread().Stdout, "corrected 0 deliveries")
}

// The ending has the events that Kafka has deleted.
func TestRereadCorrectsASummaryOfWhichKafkaHasOnlySomeEvents(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newEvictingShop(t, courierByID)
	clitest.SendTo(t, s.Address, "orders", scan("evicted", "CREATED", 4*clitest.Day))
	s.awaitState(2, 0)
	s.deleteAll("orders")
	s.deleteAll("delivery-events")
	clitest.SendTo(t, s.Address, "orders", ridden("evicted", "DELIVERED", 3*clitest.Day, "17", "Kim"))
	s.evict("evicted")
	s.remap(courierByName)

	got := s.reread()

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	s.AwaitSummarized(t, "attributes.courier", map[string]string{"evicted": "17 Kim"})
	require.Equal(t, []string{"DELIVERED Kim 1440"}, s.report("evicted"))
}

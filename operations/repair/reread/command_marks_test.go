package reread_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestAWrongSuccessfulOutcomeHasANoteUntilRereadHasCorrectedTheReport(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const statuses = byDepot + "\nlifecycle: [{name: CREATED}, {name: HANDED_OVER, terminal: true}, {name: AT_SHOP, terminal: true}]"
	address := kafkatest.StartBroker(t)
	s := &shop{t: t, client: kafkatest.ClientOf(t, address), profile: filepath.Join(t.TempDir(), "orders.yaml")}
	s.flags = []string{"--profile=" + s.profile}
	s.setProfile(statuses + "\nsuccessful: [HANDED_OVER, AT_SHOP]")
	s.Served = clitest.ServeAt(t, address, "2", s.flags...)
	clitest.Send(t, address, scan("A", "HANDED_OVER", time.Hour), scan("B", "AT_SHOP", time.Hour))
	s.Await(t, `"HANDED_OVER":1,"AT_SHOP":1`)
	report := func() gjson.Result {
		return gjson.Parse(clitest.Invoke(t, "report", s.Broker, s.flags[0], "--since=1d", "--output=json").Stdout)
	}

	s.setProfile(statuses + "\nsuccessful: [HANDED_OVER, AT_SHOP]\nprotect: {HANDED_OVER: 6h}")
	require.Contains(t, s.reread("--dry-run").Stdout, "the processors have another profile")

	s.setProfile(statuses + "\nsuccessful: [HANDED_OVER]")
	require.Contains(t, s.reread("--dry-run").Stdout, "would correct 1 delivery. First restart all processors with this profile.")

	check := clitest.Invoke(t, "topics", "check", s.Broker, s.flags[0], "--replication-factor=1")
	require.Contains(t, check.Stdout, "afterwards: run deliverystat reread, which applies the new rules", check.Stderr)

	s.restart(func() {})
	s.awaitState(0, 0) // a warning would pause the notifications, although the rows are right
	const askForReread = "run deliverystat reread before Kafka deletes them"
	wrong := report()
	require.EqualValues(t, 2, wrong.Get("total.arrived").Int())
	require.Contains(t, wrong.Get("notes").Raw, askForReread)

	got := s.reread()
	require.Zero(t, got.Code, got.Stderr)
	right := report()
	require.EqualValues(t, 1, right.Get("total.arrived").Int())
	require.NotContains(t, right.Get("notes").Raw, askForReread)
	require.Contains(t, right.Get("notes").Raw, "unless reread has found its events in Kafka")
}

func TestRereadSinceDoubtsTheEarlierRecordsAfterAChangeOfTheMarks(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	change := producerChanges()[0]
	s := newShopOn(t, "delivery-events", change.oldProfile)
	clitest.SendTo(t, s.Address, "delivery-events", append(change.old.parcels("old", 12, 3*time.Hour), change.new.parcels("new", 5, time.Hour)...)...)
	s.awaitRead("delivery-events")
	s.restart(func() { s.setProfile(change.newProfile + "\nsuccessful: [CREATED, DELIVERED]") })

	got := s.reread("--since=2h")

	require.Contains(t, got.Stdout, "some records before --since need the new profile too", got.Stderr)
}

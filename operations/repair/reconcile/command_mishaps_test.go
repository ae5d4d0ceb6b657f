package reconcile_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

var allMishaps = flag.Bool("all-mishaps", false, "try each mishap, and not only a sample")

// order is a row of a store's database. Its times are durations before the start of the test.
type order struct {
	id, status, region string
	changed            time.Duration
	promised           time.Duration // 0 for none
	removed, deleted   bool
}

// store is a database, and the events that it has sent.
type store struct {
	*clitest.Served
	now    time.Time
	orders []*order
	events []clitest.Record
}

func (s *store) instant(ago time.Duration) string {
	if ago == 0 {
		return ""
	}
	return s.now.Add(-ago).UTC().Format(time.RFC3339Nano)
}

// send sends the event of an order. replacements are pairs of texts with which a faulty producer changes the event.
func (s *store) send(o order, replacements ...string) {
	value := fmt.Sprintf(`{"delivery_id":%q,"status":%q,"occurred_at":%q,"region":%q,"promised_by":%q}`,
		o.id, o.status, s.instant(o.changed), o.region, s.instant(o.promised))
	value = strings.NewReplacer(replacements...).Replace(value)
	s.events = append(s.events, clitest.Record{Key: o.id, Value: value, Ago: max(0, o.changed)})
}

// after returns the order with another status, which it has got so much later.
func (o order) after(d time.Duration, status string) order {
	o.status = status
	o.changed -= d
	return o
}

func (o order) isClosed() bool {
	return slices.Contains([]string{"DELIVERED", "CANCELLED", "FAILED"}, o.status)
}

func (s *store) export() string {
	export := "delivery_id,status,occurred_at,updated_at,closed_at,promised_by,region,removed\n"
	for _, o := range s.orders {
		at := s.instant(o.changed)
		closedAt := map[bool]string{true: at}[o.isClosed()]
		if !o.deleted {
			export += fmt.Sprintf("%s,%s,%s,%[3]s,%s,%s,%s,%t\n", o.id, o.status, at, closedAt, s.instant(o.promised), o.region, o.removed)
		}
	}
	return export
}

// openStore counts 30 healthy orders, and n to which a mishap happens once they are PICKED_UP.
func openStore(t *testing.T, n int, mishap func(*store, *order)) *store {
	t.Helper()
	s := &store{Served: clitest.ServeFor(t, "2", "--dimensions=region"), now: time.Now().Truncate(time.Second)}
	for i := range 30 {
		o := &order{
			id: fmt.Sprint("H-", i), status: []string{"CREATED", "PICKED_UP", "DELIVERED"}[i%3],
			region: []string{"seoul", "busan"}[i%2], changed: time.Duration(1+20*i) * time.Minute, promised: -time.Hour,
		}
		s.orders = append(s.orders, o)
		s.send(*o)
	}
	for i := range n {
		o := &order{
			id: fmt.Sprint("M-", i), status: "PICKED_UP", region: "seoul",
			changed: 3*time.Hour + time.Duration(i)*time.Minute, promised: time.Hour,
		}
		s.orders = append(s.orders, o)
		mishap(s, o)
	}
	slices.SortStableFunc(s.events, func(a, b clitest.Record) int { return int(b.Ago - a.Ago) })
	clitest.Send(t, s.Address, s.events...)
	return s
}

// requireExact compares the counts and each delivery in the API with the database.
func (s *store) requireExact(t *testing.T) {
	t.Helper()
	counts := map[string]int{}
	for _, o := range s.orders {
		if o.deleted || o.removed {
			continue
		}
		counts[o.status]++
		began := map[bool]string{false: "since", true: "closed_at"}[o.isClosed()]
		awaitMember(t, s.Served, "/v1/deliveries/"+o.id, "[status,dimensions.region,promised_by,"+began+"]",
			fmt.Sprintf("[%q,%q,%q,%q]", o.status, o.region, s.instant(o.promised), s.instant(o.changed)))
	}
	s.AwaitCounts(t, counts)
}

// unpublished is a change of an order that sends no event.
func unpublished(change func(*order)) func(*store, *order) {
	return func(s *store, o *order) {
		s.send(*o)
		change(o)
	}
}

func lost(status string) func(*store, *order) {
	return unpublished(func(o *order) { *o = o.after(time.Hour, status) })
}

func lostAfter(published, status string) func(*store, *order) {
	return func(s *store, o *order) {
		o.status = published
		lost(status)(s, o)
	}
}

func renamed(from, to string) func(*store, *order) {
	return func(s *store, o *order) { s.send(*o, from, to) }
}

// Each mishap affects a large share of the deliveries, so the job leaves it to a person.
func TestEachMishapThatWarnsIsRepairedAsPrinted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const removal, massChange = "--remove-missing --override=mass-close", "--override=mass-change"
	for name, c := range map[string]struct {
		mishap  func(*store, *order)
		advised string // the further flags
	}{
		"an outage":                 {mishap: func(*store, *order) {}},
		"lost closings":             {mishap: lost("DELIVERED")},
		"unpublished cancellations": {mishap: lost("CANCELLED")},
		"a lagging connector":       {mishap: lost("DELIVERING")},
		"unpublished soft deletes":  {mishap: unpublished(func(o *order) { o.removed = true })},
		"unpublished regions":       {mishap: unpublished(func(o *order) { o.region = "busan" })},
		"unpublished reopenings":    {lostAfter("FAILED", "PICKED_UP"), massChange},
		"unpublished outcomes":      {lostAfter("DELIVERED", "FAILED"), massChange},
		"a renamed status":          {mishap: renamed("PICKED_UP", "ON_BOARD")},
		"a renamed region field":    {mishap: renamed("region", "area")},
		"a half-renamed promise":    {mishap: renamed("promised_by", "due")},
		"times five hours early":    {mishap: func(s *store, o *order) { s.send(o.after(-5*time.Hour, o.status)) }},
		"times in the future":       {mishap: func(s *store, o *order) { s.send(o.after(9*time.Hour, o.status)) }},
		"hard deletes":              {unpublished(func(o *order) { o.deleted = true }), removal},
		"changed IDs":               {unpublished(func(o *order) { o.id += "-2" }), "--override=ids " + removal},
		"a mass postponement":       {unpublished(func(o *order) { o.promised = -clitest.Day }), massChange},
		"ignored deletes": {func(s *store, o *order) { // of Maxwell, because those of Debezium apply without a profile
			s.send(*o)
			s.send(o.after(time.Hour, o.status), "{", `{"database":"shop","table":"orders","type":"delete","data":{`, "}", "}}")
			o.deleted = true
		}, removal},
		"a load test": {func(s *store, o *order) {
			s.send(*o, "seoul", "test")
			o.deleted = true
		}, "--remove-missing --override=missing-region --override=mass-close"},
		"resent events": {mishap: func(s *store, o *order) {
			s.send(o.after(2*time.Hour, o.status))
			lost("DELIVERED")(s, o)
			s.send(*o)
		}},
		"rolled back transactions": {func(s *store, o *order) {
			s.send(*o)
			s.send(o.after(time.Hour, "DELIVERED"))
		}, "--override=backwards " + massChange},
		"cancelled by SQL": {mishap: func(s *store, o *order) {
			s.send(o.after(2*time.Second, o.status))
			o.status = "CANCELLED"
		}},
		"trackers after lost closings": {mishap: func(s *store, o *order) {
			s.send(o.after(2*time.Hour, o.status))
			s.send(o.after(o.changed+time.Minute, o.status))
			lost("CANCELLED")(s, o)
		}},
	} {
		inSample := name == "changed IDs" || name == "rolled back transactions" || name == "trackers after lost closings"
		if !inSample && !*allMishaps {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := openStore(t, 12, c.mishap)
			repair := s.awaitAdvice(t)

			require.Equal(t, c.advised, strings.Join(s.FollowRepair(t, s.export(), repair...), " "))

			s.requireExact(t)
			record(t, s.Served, s.export(), 0, "--repair")
			awaitMember(t, s.Served, "/v1/counts", "as_of.comparison.differences", "0")
		})
	}
}

// awaitAdvice runs the job twice, and returns the flags of the repair that the warning prints.
func (s *store) awaitAdvice(t *testing.T) []string {
	t.Helper()
	for range 2 {
		s.Reconcile(t, s.export(), "--as-of=now", "--record=15m", "--repair")
	}
	const warning = `warnings.#(type=="differs_from_database")`
	awaitMember(t, s.Served, "/v1/counts", warning+".type", "differs_from_database")
	return repairIn(t, member(t, s.Served, "/v1/counts", warning+".detail"))
}

func TestANewStatusIsRepairedOnceTheProfileHasIt(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := openStore(t, 12, lost("ON_BOARD"))
	repair := s.awaitAdvice(t)
	require.Contains(t, s.Reconcile(t, s.export(), repair...).Stdout, "add an alias to the profile")

	s.Stop()
	profile := "--profile=" + profileFile(t, "aliases: {on_board: DELIVERING}")
	s.Served = clitest.ServeInstalled(t, s.Address, "--dimensions=region", profile)
	require.Empty(t, s.FollowRepair(t, s.export(), append(repair, profile)...))

	s.AwaitCounts(t, map[string]int{"CREATED": 10, "PICKED_UP": 10, "DELIVERING": 12, "DELIVERED": 10})
}

func TestTheVerdictDisclosesEachMishapThatDoesNotWarn(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for want, mishap := range map[string]func(*store, *order){
		`"repaired":2`:             lost("DELIVERED"),
		`"not_proved":["overdue"]`: unpublished(func(o *order) { o.promised = 0 }),
		`"left_out":2`:             func(_ *store, o *order) { o.changed = 9 * clitest.Day },
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			s := openStore(t, 2, mishap)

			first := record(t, s.Served, s.export(), 0, "--repair", "--output=json")
			record(t, s.Served, s.export(), 0, "--repair")

			require.Empty(t, gjson.Get(first.Stdout, "differences.#(corrected==true)#").Array())
			awaitMember(t, s.Served, "/v1/counts", "as_of.comparison", `{"differences":0,"overdue":false,`+want+"}")
			repaired := gjson.Get("{"+want+"}", "repaired").Int()
			_, metrics := clitest.Get(t, "http://"+s.Admin+"/metrics")
			require.Contains(t, metrics, fmt.Sprintf("\ndeliverystat_comparison_repaired %d\n", repaired))
		})
	}
}

// A phone was offline, so its event is older than the row, but has reached Kafka after the replica stopped.
func TestARepairFromAFrozenReplicaKeepsALateEvent(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := openStore(t, 1, unpublished(func(o *order) { o.changed = time.Hour }))
	clitest.Send(t, s.Address, clitest.Event("M-0", "DELIVERED", 2*time.Hour))

	got := s.Reconcile(t, s.export(), "--as-of=now", "--repair", "--output=json")

	require.JSONEq(t, `[["after_newest_row",false]]`, gjson.Get(got.Stdout, "differences.#.[left,corrected]").Raw)
}

func TestAnImportWarnsOfOtherIDsAndKeepsTheBlanksOfAGroup(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := openStore(t, 1, func(s *store, o *order) {
		o.region = "jeju  "
		s.send(*o)
	})
	export := strings.NewReplacer("H-", "h", "M-", "m").Replace(s.export())

	got := clitest.InvokeWithInput(t, export, "import", "-", s.Broker)

	require.Contains(t, got.Stdout, `warning: the file lacks 21 of 21 deliveries, such as "H-0", and has 21 others, such as "h0"`)
	awaitMember(t, s.Served, "/v1/deliveries/m0", "dimensions.region", "jeju  ")
}

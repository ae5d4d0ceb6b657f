package reread_test

import (
	"fmt"
	"path/filepath"
	"regexp"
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

const basicPaths = "{delivery_id: parcel, status: state, occurred_at: at, "

// newShopOn is a deployment that counts by region, and reads topic with a profile. That is the source orders or the input.
func newShopOn(t *testing.T, topic, event string) *shop {
	t.Helper()
	if topic == "orders" {
		return newShop(t, 2, event, "--dimensions=region")
	}
	address := kafkatest.StartBroker(t)
	s := &shop{t: t, client: kafkatest.ClientOf(t, address), profile: filepath.Join(t.TempDir(), "orders.yaml")}
	s.flags, s.serveFlags = []string{"--profile=" + s.profile}, []string{"--dimensions=region", "--accept-new-meaning"}
	s.setProfile(event)
	s.Served = clitest.ServeAt(t, address, "2", slices.Concat(s.flags, s.serveFlags)...)
	return s
}

// format is how a producer writes its events.
type format struct {
	zone   time.Duration // ahead of UTC
	fields string
}

// parcels returns the first events of n parcels, a second apart, whose records are as old as the events.
func (f format) parcels(prefix string, n int, ago time.Duration) (all []clitest.Record) {
	for i := range n {
		id, age := fmt.Sprint(prefix, i), ago-time.Duration(i)*time.Second
		at := time.Now().Add(f.zone - age).UTC().Format(time.DateTime)
		all = append(all, clitest.Record{Key: id, Ago: age, Value: fmt.Sprintf(`{"parcel":%q,"state":"CREATED","at":%q,%s}`, id, at, f.fields)})
	}
	return all
}

// awaitView waits until some members of the current counts have a value. path is in the syntax of gjson.
func (s *shop) awaitView(query, path, want string) {
	s.t.Helper()
	clitest.Eventually(s.t, path+" is "+want, func() (string, bool) {
		_, body := clitest.Get(s.t, "http://"+s.HTTP+"/v1/counts?"+query)
		return body, gjson.Get(body, path).Raw == want && gjson.Get(body, "as_of.lag_records").Raw == "0"
	})
}

// runPrinted runs the commands that a refusal prints, and returns the outcome of the last one.
func (s *shop) runPrinted(refusal clitest.Outcome) (last clitest.Outcome) {
	s.t.Helper()
	printed := regexp.MustCompile(`keep their reading with ([^;]+);`).FindStringSubmatch(refusal.Stderr)
	require.NotNil(s.t, printed, refusal.Stdout+refusal.Stderr)
	for command := range strings.SplitSeq(printed[1], ", then ") {
		last = s.reread(strings.Fields(strings.TrimPrefix(command, "deliverystat reread"))...)
		require.Zero(s.t, last.Code, last.Stdout+last.Stderr)
	}
	return last
}

// producerChange is a change of the producer, and the edit of the profile that follows it.
type producerChange struct {
	name, guard            string
	oldProfile, newProfile string
	old, new               format
}

// missed returns a promised time that has passed, as JSON.
func missed() string { return time.Now().UTC().Add(-time.Minute).Format(`"` + time.RFC3339 + `"`) }

func producerChanges() []producerChange {
	const toSouth = "region: to, promised_by: due, "
	inSouth := `"to":"south","due":` + missed()
	zone := func(name, zone string, offset time.Duration) producerChange {
		return producerChange{
			name, "event-time-shifted", basicPaths + toSouth + `zone: "` + zone + `"}`, basicPaths + toSouth + "zone: UTC}", format{offset, inSouth}, format{0, inSouth},
		}
	}
	return []producerChange{
		{
			"filter", "events-ignored", basicPaths + toSouth + "zone: UTC, only: {type: [v1]}}", basicPaths + toSouth + "zone: UTC, only: {type: [v2]}}",
			format{0, `"type":"v1",` + inSouth},
			format{0, `"type":"v2",` + inSouth},
		},
		zone("western zone", "-05:00", -5*time.Hour),
		zone("eastern zone", "+09:00", 9*time.Hour),
		{
			"fields", "field-missing", basicPaths + toSouth + "zone: UTC}", basicPaths + "zone: UTC, region: area, promised_by: deadline}",
			format{0, inSouth},
			format{0, `"area":"south","deadline":` + missed()},
		},
	}
}

func TestRereadKeepsWhatWasRightBeforeAProducerChanged(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, change := range producerChanges() {
		for _, topic := range []string{"orders", "delivery-events"} {
			for age, ago := range map[string][2]time.Duration{"days": {72 * time.Hour, 3 * time.Hour}, "minutes": {2 * time.Minute, time.Minute}} {
				t.Run(change.name+"/"+topic+"/"+age, func(t *testing.T) {
					t.Parallel()
					s := newShopOn(t, topic, change.oldProfile)
					clitest.SendTo(t, s.Address, topic, slices.Concat(change.old.parcels("old", 12, ago[0]), change.new.parcels("new", 5, ago[1]))...)
					s.awaitRead(topic)
					s.setProfile(change.newProfile)
					tried := s.reread("--dry-run")
					s.restart(func() {})
					clitest.SendTo(t, s.Address, topic, change.new.parcels("later", 2, 10*time.Second)...)
					s.awaitRead(topic)
					written := s.replacements()

					refused := s.reread()

					require.Equal(t, []int{2, 2}, []int{tried.Code, refused.Code}, tried.Stdout+tried.Stderr+refused.Stdout+refused.Stderr)
					require.Contains(t, tried.Stderr, "--override="+change.guard+"\n")
					require.Contains(t, refused.Stderr, "--override="+change.guard+"\n")
					require.Equal(t, written, s.replacements())

					s.runPrinted(refused)

					s.awaitState(19, 0)
					s.awaitView("by=region&promises=true", "[groups.#(live>0)#.[region,live],promises.overdue]", `[[["south",19]],19]`)
					for id, age := range map[string]time.Duration{"old0": ago[0], "new0": ago[1]} {
						since, err := time.Parse(time.RFC3339, s.DeliveryField(t, id, "since"))
						require.NoError(t, err)
						require.WithinDuration(t, time.Now().Add(-age), since, 20*time.Minute, id)
					}
					require.Equal(t, 2, s.reread().Code, "the guard outlasts the warning")
				})
			}
		}
	}
}

func TestThePrintedSinceEndsTheWarningThatTheChangeHasRaised(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	changes := producerChanges()
	for name, tt := range map[string]struct {
		producerChange
		warning string
	}{"zone": {changes[2], "event_time_shifted"}, "fields": {changes[3], "field_missing"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShopOn(t, "orders", tt.oldProfile)
			var records []clitest.Record
			for hours := 79; hours >= 0; hours-- {
				producer := tt.old
				if hours < 6 {
					producer = tt.new
				}
				records = append(records, producer.parcels(fmt.Sprint("P", hours, "-"), 6, time.Duration(hours)*time.Hour+time.Minute)...)
			}
			clitest.SendTo(t, s.Address, "orders", records...)
			s.awaitRead("orders")
			s.awaitView("", "warnings.0.type", `"`+tt.warning+`"`)
			s.restart(func() { s.setProfile(tt.newProfile) })

			s.runPrinted(s.reread())

			s.awaitState(480, 0)
			require.Equal(t, map[string]int64{"south": 480}, s.regions())
		})
	}
}

// awaitRead waits until the processors have read all that the topics have. A rejected or ignored record does not show in the counts.
func (s *shop) awaitRead(topic string) {
	s.t.Helper()
	path := "as_of.position"
	if topic != "delivery-events" {
		path = `as_of.sources.#(topic=="` + topic + `").position`
	}
	var want []string
	for p, end := range s.ends(topic) {
		want = append(want, fmt.Sprint(p, ":", end))
	}
	s.awaitView("", path, `"`+strings.Join(want, ",")+`"`)
}

// replacements returns how many records of the input reread has written.
func (s *shop) replacements() (n int) {
	s.t.Helper()
	for _, r := range s.records("delivery-events") {
		if strings.HasPrefix(string(r.Key), "deliverystat.reread") || strings.Contains(string(r.Value), `"kind":"replace"`) {
			n++
		}
	}
	return n
}

// changedShop has 12 parcels from before a change of their type, and the other records. It was restarted with the new filter.
func changedShop(t *testing.T, others ...clitest.Record) *shop {
	t.Helper()
	change := producerChanges()[0]
	s := newShopOn(t, "orders", change.oldProfile)
	clitest.SendTo(t, s.Address, "orders", append(change.old.parcels("old", 12, 3*time.Hour), others...)...)
	s.awaitRead("orders")
	s.restart(func() { s.setProfile(change.newProfile) })
	return s
}

func TestOnlyASinceThatLeavesNothingOutEndsTheWarning(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := changedShop(t, producerChanges()[0].new.parcels("new", 5, time.Hour)...)

	require.Equal(t, 2, s.reread("--since=4h").Code)
	late := s.reread("--since=30m")
	require.Regexp(t, `note: the warning profile_changed stays until you run deliverystat reread --since=\S+Z\n`, late.Stdout)
	s.awaitState(12, 0, profileChanged)

	require.Zero(t, s.reread("--since=2h").Code)
	s.awaitState(17, 0)
}

func TestAnOverrideLetsRereadRetractTheEarlierEvents(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := changedShop(t, producerChanges()[0].new.parcels("new", 5, time.Hour)...)

	require.Contains(t, s.reread("--override=zone").Stderr, `--override: want one of [events-ignored event-time-shifted field-missing], got "zone"`)
	require.Equal(t, 2, s.reread("--override=field-missing").Code)
	got := s.reread("--override=events-ignored")

	require.Zero(t, got.Code, got.Stderr)
	s.awaitState(5, 0)
	require.Zero(t, s.reread().Code)
}

// One producer was updated before the other, so no time separates the two types.
func TestASinceThatLeavesNewEventsOutLeavesADoubt(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	change := producerChanges()[0]
	s := changedShop(t, slices.Concat(
		change.new.parcels("early", 2, time.Hour), change.old.parcels("last", 1, 50*time.Minute), change.new.parcels("new", 5, 40*time.Minute))...)

	got := s.runPrinted(s.reread())

	require.Contains(t, got.Stdout, "note: some records before --since need the new profile too")
	s.awaitState(18, 0, inDoubt)
}

func TestTheRefusalPrintsARunForAnotherChangedSource(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	change := producerChanges()[0]
	s := newTwoSourceShop(t, change.oldProfile)
	clitest.SendTo(t, s.Address, "orders", scan("A", "CREATED", 5*time.Hour))
	clitest.SendTo(t, s.Address, "other", slices.Concat(change.old.parcels("old", 12, 3*time.Hour), change.new.parcels("new", 5, time.Hour))...)
	s.awaitRead("other")
	s.awaitState(13, 0)
	s.restart(func() {
		s.setProfile(byDestination)
		clitest.WriteFile(t, filepath.Join(filepath.Dir(s.profile), "other.yaml"), "name: other\nevent: "+change.newProfile+"\n")
	})

	s.runPrinted(s.reread())

	s.awaitState(18, 0)
	require.Equal(t, map[string]int64{"south": 18}, s.regions())
}

func TestOrdinaryCorrectionsNeedNoOverride(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const utc = basicPaths + "zone: UTC, "
	kind := func(name string) format {
		return format{0, `"kind":"` + name + `","depot":"north","to":"south","due":` + missed()}
	}
	own := kind("real").parcels("P", 8, 2*time.Hour)
	// The topic begins with the other kind, and has a night with nothing else.
	mixed := slices.Concat(kind("test").parcels("first", 4, 30*time.Hour), kind("real").parcels("early", 4, 29*time.Hour), kind("test").parcels("night", 9, 9*time.Hour), own)
	for name, tt := range map[string]struct {
		wrong, right string
		records      []clitest.Record
		live         int64
	}{
		"a zone":                   {basicPaths + "zone: Asia/Seoul}", basicPaths + "zone: UTC}", own, 8},
		"a field":                  {utc + "region: depot}", utc + "region: to}", own, 8},
		"a field that is unmapped": {utc + "promised_by: due}", utc + "region: to}", own, 8},
		"an ID":                    {strings.Replace(byDepot, "parcel", "depot", 1), byDepot, own, 8},
		"an alias":                 {byDepot, byDepot + "\naliases: {NEW: CREATED}", withState(own, "NEW"), 8},
		"test orders":              {byDepot, utc + "except: {kind: [test]}}", mixed, 12},
		"tests before the launch":  {byDepot, utc + "except: {kind: [test]}}", append(kind("test").parcels("first", 9, 5*time.Hour), own...), 8},
		"another table":            {utc + "only: {kind: [test]}}", utc + "only: {kind: [real]}}", mixed, 12},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShopOn(t, "orders", tt.wrong)
			clitest.SendTo(t, s.Address, "orders", tt.records...)
			s.awaitRead("orders")
			s.restart(func() { s.setProfile(tt.right) })

			got := s.reread()

			require.Zero(t, got.Code, got.Stderr)
			s.awaitState(tt.live, 0)
		})
	}
}

func withState(records []clitest.Record, state string) []clitest.Record {
	records = slices.Clone(records)
	for i := range records {
		records[i].Value = strings.Replace(records[i].Value, "CREATED", state, 1)
	}
	return records
}

func TestRereadRefusesATypingErrorThatTakesAwayWhatWasRight(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for edited, guard := range map[string]string{
		"region: to, only: {type: [v1, V-2]}}": "events-ignored",
		"region: too, only: {type: [v1, v2]}}": "field-missing",
	} {
		s := newShopOn(t, "orders", basicPaths+"zone: UTC, region: to, only: {type: [v1, v2]}}")
		v1, v2 := format{0, `"type":"v1","to":"south"`}, format{0, `"type":"v2","to":"south"`}
		clitest.SendTo(t, s.Address, "orders", slices.Concat(v1.parcels("a", 5, 100*time.Hour), v2.parcels("b", 20, 72*time.Hour), v2.parcels("c", 20, time.Hour))...)
		s.awaitRead("orders")
		s.setProfile(basicPaths + "zone: UTC, " + edited)
		s.restart(func() {})

		got := s.reread()

		require.Equal(t, 2, got.Code, got.Stdout+got.Stderr)
		require.Contains(t, got.Stderr, "--override="+guard)
	}
}

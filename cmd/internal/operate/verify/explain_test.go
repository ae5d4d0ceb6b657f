package verify_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/counting/replacement"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model/attr"
)

// eventAt is a native event at a time of 1 December 2026, with further members.
func eventAt(id, status, clock, more string) clitest.Record {
	return clitest.Record{Key: id, Value: `{"delivery_id":"` + id + `","status":"` + status + `","occurred_at":"2026-12-01T` + clock + `:00Z"` + more + `}`}
}

func TestExplainBeginsWithTheAnswerAndGivesReasonsOnlyForSurprises(t *testing.T) {
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, eventAt("a", "CREATED", "10:00", `,"region":"jeju"`), eventAt("a", "DELIVERING", "10:20", ""),
		eventAt("a", "PICKED_UP", "10:10", ""), clitest.Record{Key: "a", Value: `{"delivery_id":"a"}`}, eventAt("a", "DELIVERED", "10:30", ""))
	s.Await(t, `"DELIVERED":1`)

	got := clitest.InvokeInTerminal(t, nil, "explain", s.Broker, "a")

	require.Zero(t, got.Code, got.Stdout)
	require.Equal(t, `a is closed as DELIVERED since 2026-12-01T10:30:00Z, because its latest event is delivery-events/0/4.

RECORD               OCCURRED              STATUS      RESULT           NOTE
delivery-events/0/0  2026-12-01T10:00:00Z  CREATED     applied
delivery-events/0/1  2026-12-01T10:20:00Z  DELIVERING  applied
delivery-events/0/2  2026-12-01T10:10:00Z  PICKED_UP   stale            DELIVERING at 2026-12-01T10:20:00Z is later by
                                                                        event time, so it only adds to the timeline or
                                                                        the attributes
delivery-events/0/3  -                     -           rejected         missing_field: status is missing: if the field
                                                                        has a different name, map it in a profile
                                                                        (--profile)
delivery-events/0/4  2026-12-01T10:30:00Z  DELIVERED   applied, closed

Timeline    CREATED 2026-12-01T10:00:00Z, PICKED_UP 2026-12-01T10:10:00Z, DELIVERING 2026-12-01T10:20:00Z, DELIVERED
            2026-12-01T10:30:00Z
Dimensions  region="jeju"
Check       the table agrees at position 5
Searched    the table, the rejected records, and partition 0 of delivery-events from offset 0 to position 5
`, got.Stdout)
	asJSON := clitest.Invoke(t, "explain", s.Broker, "a", "--output=json").Stdout
	require.Equal(t, `["closed","DELIVERED",true]`, gjson.Get(asJSON, "[state,delivery.status,table.agrees]").Raw)
	require.Equal(t, `["applied","applied","stale","rejected","applied","closed"]`, gjson.Get(asJSON, "steps.#.result").Raw)

	mistyped := clitest.Invoke(t, "explain", s.Broker, "A")
	require.Zero(t, mistyped.Code, mistyped.Stderr)
	require.Equal(t, `A was not found. Check the ID, including its case.

Searched      the table, the rejected records, and partition 0 of delivery-events from offset 0 to position 5
Not searched  other partitions; if a converter wraps the keys, specify --partition
`, mistyped.Stdout)
}

func TestExplainLocatesEventsInTheSourceAndSaysWhatItHasNotSearched(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	admin, err := sarama.NewClusterAdmin([]string{address}, sarama.NewConfig())
	require.NoError(t, err)
	require.NoError(t, admin.CreateTopic("orders", &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1}, false))
	require.NoError(t, admin.Close())
	profile := filepath.Join(t.TempDir(), "profile.yaml")
	clitest.WriteFile(t, profile, "name: x\nevent: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, except: {kind: [test]}}\n"+
		"attributes:\n  courier: {path: rider, null_clears: true}\n")
	flags := []string{"--sources=orders", "--profile=" + profile}
	clitest.SendTo(t, address, "orders", eventAt("other", "CREATED", "09:00", `,"kind":"test"`), eventAt("a", "CREATED", "10:00", `,"rider":null`),
		eventAt("a", "ASSIGNED", "10:05", `,"rider":"Kim"`), eventAt("a", "PICKED_UP", "10:10", `,"rider":"Kim"`), eventAt("a", "DELIVERED", "10:30", `,"kind":"test"`))
	s := clitest.ServeAt(t, address, "1", flags...)
	s.Await(t, `"PICKED_UP":1`)

	got := clitest.Columns(clitest.Invoke(t, append([]string{"explain", s.Broker, "a"}, flags...)...).Stdout)

	require.Contains(t, got, `a is counted as PICKED_UP since 2026-12-01T10:10:00Z, because its latest event is orders/0/3.

RECORD|OCCURRED|STATUS|RESULT|NOTE
orders/0/1|2026-12-01T10:00:00Z|CREATED|applied
orders/0/2|2026-12-01T10:05:00Z|ASSIGNED|applied|courier="Kim"
orders/0/3|2026-12-01T10:10:00Z|PICKED_UP|applied
`)
	require.Contains(t, got, "\nNot searched|records of orders that the profile ignores, or that are not read yet\n")
}

func TestExplainNotesOnlyTheAttributesThatAnEventHasChanged(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	profile := filepath.Join(t.TempDir(), "profile.yaml")
	clitest.WriteFile(t, profile, "name: x\nevent: {delivery_id: delivery_id, status: status, occurred_at: occurred_at}\n"+
		"attributes:\n  courier: {path: rider, null_clears: true}\n  van: {path: van}\n")
	flags := []string{"--sources=orders", "--profile=" + profile}
	clitest.SendTo(t, address, "orders",
		eventAt("a", "ASSIGNED", "10:05", `,"rider":"Kim"`),
		eventAt("a", "CREATED", "10:00", `,"rider":null`),
		eventAt("a", "ASSIGNED", "10:02", `,"rider":"Lee","van":"V-1"`),
		eventAt("a", "PICKED_UP", "10:10", `,"rider":"Kim"`),
		eventAt("a", "DELIVERING", "10:20", `,"rider":null`))
	s := clitest.ServeAt(t, address, "1", flags...)
	s.Await(t, `"DELIVERING":1`)

	got := clitest.Columns(clitest.Invoke(t, append([]string{"explain", s.Broker, "a"}, flags...)...).Stdout)

	const stale = "stale|ASSIGNED at 2026-12-01T10:05:00Z is later by event time, so it only adds to the timeline or the attributes"
	require.Contains(t, got, `
orders/0/0|2026-12-01T10:05:00Z|ASSIGNED|applied|courier="Kim"
orders/0/1|2026-12-01T10:00:00Z|CREATED|`+stale+`
orders/0/2|2026-12-01T10:02:00Z|ASSIGNED|`+stale+`; van="V-1"
orders/0/3|2026-12-01T10:10:00Z|PICKED_UP|applied
orders/0/4|2026-12-01T10:20:00Z|DELIVERING|applied|courier cleared
`)
}

func TestExplainNotesTheAttributesOfEachDeliveryOfAnID(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", "--allowed-lateness=1h")
	const courier = `,"deliverystat_attr_courier":"Kim"`
	clitest.Send(t, s.Address, eventAt("a", "DELIVERED", "10:00", courier), eventAt("a", "CREATED", "12:00", courier))
	s.Await(t, `"CREATED":1`)

	got := clitest.Invoke(t, "explain", s.Broker, "a").Stdout

	require.Regexp(t, `(?m)^delivery-events/0/1 .* CREATED .*courier="Kim"$`, got)
}

func TestExplainKnowsTheCourierOfAnEvictedFailedAttempt(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	ofKim := func(status string, ago time.Duration) clitest.Record {
		r := clitest.OldEvent("a", status, ago)
		r.Value = strings.TrimSuffix(r.Value, "}") + `,"deliverystat_attr_courier":"Kim"}`
		return r
	}
	clitest.Send(t, s.Address, ofKim("FAILED", 8*clitest.Day), clitest.Event("b", "CREATED", time.Hour), ofKim("ASSIGNED", time.Minute))
	s.Await(t, `"ASSIGNED":1`)

	got := clitest.Invoke(t, "explain", s.Broker, "a").Stdout

	require.Contains(t, got, "evicted")
	require.Regexp(t, `(?m)^delivery-events/0/0 .* FAILED .*courier="Kim"$`, got)
	require.NotRegexp(t, `(?m)^delivery-events/0/2 .*courier`, got, "the second attempt changes no value")
}

func TestExplainAnswersForTheTableWhileAnEventWaits(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, eventAt("a", "CREATED", "10:00", ""))
	s.Await(t, `"CREATED":1`)
	require.Zero(t, s.Stop().Code)
	clitest.Send(t, s.Address, eventAt("a", "DELIVERED", "10:30", ""))

	got := clitest.Columns(clitest.Invoke(t, "explain", s.Broker, "a").Stdout)

	require.Regexp(t, `^a is counted as CREATED since .*/0/0\. A later record is not processed yet\.\n\|run: deliverystat status `, got)
	require.Contains(t, got, "|DELIVERED|applied, closed|not processed yet\n")
}

func TestExplainEscapesStoredText(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	at := time.Date(2026, 12, 1, 10, 5, 0, 0, time.UTC)
	courier := attr.Of(attr.Value{Name: "courier", Text: "Kim", Stamp: attr.Stamp{At: at.UnixNano()}})
	repair := string((&replacement.Repair{DeliveryID: "a", Values: courier, By: "x\x1b[2J\ny", AsOf: at}).Encode())
	clitest.Send(t, s.Address, eventAt("a", "CREATED", "10:00", ""), clitest.Record{Key: "a", Value: repair}, eventAt("a", `new\u202e`, "10:10", ""))
	s.Await(t, `"UNKNOWN":1`)

	got := clitest.InvokeInTerminal(t, nil, "explain", s.Broker, "a").Stdout

	require.Contains(t, got, `by x\x1b[2J\ny `)
	require.Contains(t, got, `the profile does not list the status new\u202e`)
	require.False(t, strings.ContainsAny(got+clitest.Invoke(t, "explain", s.Broker, "a", "-o", "json").Stdout, "\x1b\u202e"))
}

// A row that somebody wrote into the table by hand is found out.
func TestExplainFindsARowThatNoEventMade(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "2")
	clitest.Send(t, s.Address, clitest.Event("a", "CREATED", time.Minute), clitest.Event("b", "CREATED", time.Minute), clitest.Event("c", "CREATED", time.Minute))
	s.Await(t, `"CREATED":3`)
	require.Equal(t, 0, s.Stop().Code)
	forgeRow(t, s.Address)

	got := clitest.Invoke(t, "explain", s.Broker, "forged")

	require.Equal(t, 1, got.Code, got.Stdout)
	require.Contains(t, got.Stdout, " partition 1 of")
	require.Regexp(t, "^The table differs from the events of forged: the table has a row, but the events produce none.\n +run: deliverystat verify ", got.Stdout)
	require.Len(t, got.Lines(), 1)
}

// The beginning of the log is gone: no false alarm, but a note.
func TestExplainReportsEventsRemovedByRetention(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Event("a", "CREATED", 50*time.Minute), clitest.Event("a", "ASSIGNED", 30*time.Minute), clitest.Event("b", "CREATED", time.Minute))
	s.Await(t, `"ASSIGNED":1`)
	admin, err := sarama.NewClusterAdmin([]string{s.Address}, sarama.NewConfig())
	require.NoError(t, err)
	require.NoError(t, admin.DeleteRecords("delivery-events", map[int32]int64{0: 2}))
	require.NoError(t, admin.Close())

	got := clitest.Invoke(t, "explain", s.Broker, "a")

	require.Equal(t, 0, got.Code, got.Stderr)
	require.Regexp(t, `^a is counted as ASSIGNED since \S+\.\n`, got.Stdout, "the table still knows the status")
	require.Contains(t, got.Stdout, "not compared with the table at position 3, because retention deleted offsets 0 to 1")

	verified := clitest.Invoke(t, "verify", s.Broker, "--from=events")
	require.Equal(t, 0, verified.Code)
	require.Contains(t, verified.Stdout, "delivery-events/0 starts at offset 2, and has the latest event of 1 of 2 rows")
}

func TestExplainNeedsATableAndAPartitionOfTheInput(t *testing.T) {
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	missing := clitest.Invoke(t, "explain", broker, "a")
	require.Equal(t, 2, missing.Code)
	require.Contains(t, missing.Stderr, "topic latest-delivery-table does not exist")

	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=2", "--replication-factor=1").Code)
	empty := clitest.Invoke(t, "explain", broker, "a")
	require.Equal(t, 2, empty.Code)
	require.Contains(t, empty.Stderr, "has no checkpoint row")
	wrong := clitest.Invoke(t, "explain", broker, "a", "--partition=2")
	require.Equal(t, 2, wrong.Code)
	require.Contains(t, wrong.Stderr, "--partition=2: the input has partitions 0 to 1")
}

func TestExplainShowsTwoAttemptsAsTwoStays(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, eventAt("a", "DELIVERING", "09:00", ""), eventAt("a", "DELIVERING", "09:30", ""),
		eventAt("a", "FAILED", "10:00", ""), eventAt("a", "DELIVERING", "15:00", ""), eventAt("a", "DELIVERED", "16:00", ""))
	s.Await(t, `"DELIVERED":1`)

	require.Contains(t, clitest.Columns(clitest.Invoke(t, "explain", s.Broker, "a", "--time-zone=Europe/Berlin").Stdout),
		"\nTimeline|DELIVERING 2026-12-01 10:00:00 CET, FAILED 2026-12-01 11:00:00 CET, "+
			"DELIVERING 2026-12-01 16:00:00 CET, DELIVERED 2026-12-01 17:00:00 CET\n")
	asJSON := clitest.Invoke(t, "explain", s.Broker, "a", "--time-zone=Europe/Berlin", "--output=json").Stdout
	require.Equal(t, `["2026-12-01T09:00:00Z","2026-12-01T10:00:00Z","2026-12-01T15:00:00Z","2026-12-01T16:00:00Z"]`,
		gjson.Get(asJSON, "delivery.stays.#.since").Raw)
	require.Len(t, gjson.Get(asJSON, "delivery.timeline").Array(), 3)
}

func TestExplainTakesBackANewDeliveryThatWasASecondAttempt(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", "--allowed-lateness=1h")
	clitest.Send(t, s.Address, eventAt("a", "DELIVERING", "09:00", `,"promised_by":"2026-12-01T15:30:00Z"`), eventAt("a", "FAILED", "10:00", ""),
		eventAt("a", "CREATED", "11:15", ""), eventAt("a", "DELIVERING", "10:30", ""), eventAt("a", "DELIVERED", "16:00", ""))
	s.Await(t, `"DELIVERED":1`)

	got := clitest.Columns(clitest.Invoke(t, "explain", s.Broker, "a").Stdout)

	require.Regexp(t, `\|DELIVERING\|stale\|it shows that .* no new delivery has started after all\n`, got)
	require.Contains(t, got, "\nPromise|by 2026-12-01T15:30:00Z; arrived at 2026-12-01T16:00:00Z\n")
}

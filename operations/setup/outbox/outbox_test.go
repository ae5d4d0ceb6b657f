package outbox_test

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
	"deliverystat/operations/exit"
	"deliverystat/operations/setup/outbox"
)

const partitions = 4

// change is one event on its way from PostgreSQL: the transaction that was
// committed before it, and its own position.
type change struct {
	key, id, connector string
	commit, lsn        int
	moved              int32         // partitions beyond the right one
	late               time.Duration // from the commit to the record
}

// record writes c with the headers that Debezium 3.6 and deploy/outbox give it.
func (c change) record(offset int64) *kafka.Record {
	committed := time.UnixMilli(1_798_135_296_507)
	connector := c.connector
	if connector == "" {
		connector = "outbox"
	}
	before := "null" // in the first event of a connector
	if c.commit > 0 {
		before = fmt.Sprintf(`\"%d\"`, c.commit)
	}
	header := func(key, value string) *sarama.RecordHeader {
		return &sarama.RecordHeader{Key: []byte(key), Value: []byte(value)}
	}
	return &kafka.Record{
		Key: []byte(c.key), Offset: offset, Timestamp: committed.Add(c.late),
		Partition: (kafka.Murmur2.Partition([]byte(c.key), partitions) + c.moved) % partitions,
		Headers: []*sarama.RecordHeader{
			header("__debezium.context.connectorLogicalName", `"`+connector+`"`),
			header("source", fmt.Sprintf(`{"connector":"postgresql","name":%q,"ts_ms":%d,"ts_us":%d,"db":"shop","sequence":"[%s,\"%d\"]","lsn":%[5]d}`,
				connector, committed.UnixMilli(), committed.UnixMicro()+int64(c.lsn), before, c.lsn)),
			header("id", `"`+c.id+`"`),
		},
	}
}

func tailOf(changes ...change) *outbox.Tail {
	tail := outbox.NewTail(kafka.Murmur2, partitions)
	for i, c := range changes {
		r := outbox.FromMessage(c.record(int64(i)))
		tail.Add(&r)
	}
	return tail
}

var topic = outbox.Topic{Name: "delivery-events", MaxMessageBytes: 1_048_588}

// find returns the link of that name.
func find(t *testing.T, links []outbox.Link, name string) outbox.Link {
	t.Helper()
	for _, l := range links {
		if l.Name == name {
			return l
		}
	}
	require.Fail(t, "no such link", name)
	return outbox.Link{}
}

func TestLinksAreCheckedFromRecords(t *testing.T) {
	t.Parallel()
	const order, connector, partition = "in order of commits", "one key, one connector", "one key, one partition"
	for name, test := range map[string]struct {
		changes []change
		link    string
		state   outbox.State
		text    string
	}{
		"in order": {
			[]change{{key: "K", id: "1", commit: 10, lsn: 11}, {key: "K", id: "2", commit: 12, lsn: 13}},
			order, outbox.OK, "none of 2 is out of order",
		},
		"an event that was committed earlier": {
			[]change{{key: "A", id: "0", commit: 1, lsn: 2}, {key: "K", id: "2", commit: 12, lsn: 13}, {key: "K", id: "1", commit: 10, lsn: 11}},
			order, outbox.Wrong, `1 out of order: an event of "K" at offset 2 of partition 2 was committed before the one at offset 1; consumers that rely on arrival order must be corrected`,
		},
		"transactions that overlap: the later change was committed first": {
			[]change{{key: "K", id: "1", commit: 10, lsn: 30}, {key: "K", id: "2", commit: 31, lsn: 20}},
			order, outbox.OK, "none of 2 is out of order",
		},
		"a connector that was restarted": {
			[]change{{key: "K", id: "1", commit: 10, lsn: 11}, {key: "K", id: "2", commit: 12, lsn: 13}, {key: "K", id: "1", commit: 10, lsn: 11}, {key: "K", id: "2", commit: 12, lsn: 13}},
			order, outbox.OK, "none of 4 is out of order; 2 repeated, as after a restart",
		},
		"a repeat of what lies before the records that were read": {
			[]change{{key: "K", id: "2", commit: 12, lsn: 13}, {key: "K", id: "1", commit: 10, lsn: 11}},
			order, outbox.OK, "none of 2 is out of order; 1 repeated, as after a restart",
		},
		"two connectors, the slow one last": {
			[]change{{key: "K", id: "2", connector: "fast", commit: 12, lsn: 13}, {key: "K", id: "1", connector: "slow", commit: 10, lsn: 11}},
			order, outbox.Wrong, `1 out of order: an event of "K" at offset 1 of partition 2 was committed before the one at offset 0; consumers that rely on arrival order must be corrected`,
		},
		"two connectors that have seen other commits before": {
			[]change{{key: "K", id: "2", connector: "fast", commit: 3, lsn: 13}, {key: "K", id: "1", connector: "slow", commit: 10, lsn: 11}},
			order, outbox.Wrong, `1 out of order: an event of "K" at offset 1 of partition 2 was committed before the one at offset 0; consumers that rely on arrival order must be corrected`,
		},
		"the first event after a start": {
			[]change{{key: "K", id: "1", lsn: 9}, {key: "K", id: "2", commit: 10, lsn: 11}, {key: "K", id: "3", lsn: 12}, {key: "K", id: "4", commit: 12, lsn: 13}},
			order, outbox.OK, "none of 4 is out of order",
		},
		"the first event after a start, with an earlier commit time": {
			[]change{{key: "K", id: "1", commit: 10, lsn: 11}, {key: "K", id: "2", lsn: 9}, {key: "K", id: "3", commit: 12, lsn: 13}},
			order, outbox.NotSeen, "1 of 3 records could not be compared with earlier records of their key " +
				`(first: "K" at offset 1 of partition 2): the log position is missing, or from another log, as after a failover; no other record is out of order`,
		},
		"a key whose first record is a repeat": { // R is in the partition of K
			[]change{{key: "K", id: "2", commit: 20, lsn: 21}, {key: "R", id: "1", commit: 10, lsn: 11}, {key: "R", id: "3", commit: 30, lsn: 31}},
			order, outbox.OK, "none of 3 is out of order; 1 repeated, as after a restart",
		},
		"a key of two connectors": {
			[]change{{key: "K", id: "1", connector: "one", commit: 10, lsn: 11}, {key: "K", id: "2", connector: "two", commit: 12, lsn: 13}},
			connector, outbox.Wrong, `"K" is written by one and by two: two connectors read the log independently; use one connector for all outbox tables`,
		},
		"two connectors with keys of their own": {
			[]change{{key: "K", id: "1", connector: "one", commit: 10, lsn: 11}, {key: "L", id: "2", connector: "two", commit: 12, lsn: 13}},
			connector, outbox.OK, "one, two write delivery-events, each its own keys: a key must never move from one to another",
		},
		"a key in two partitions": {
			[]change{{key: "K", id: "1", commit: 10, lsn: 11}, {key: "K", id: "2", commit: 12, lsn: 13, moved: 1}},
			partition, outbox.Wrong, `"K" is in partitions 2 and 3: consumers see its events in no defined order; check for added partitions or a second producer`,
		},
		"another partitioner": {
			[]change{{key: "K", id: "1", commit: 10, lsn: 11, moved: 1}, {key: "L", id: "2", commit: 12, lsn: 13, moved: 1}},
			partition, outbox.Wrong, `"K" is in partition 3, but hashes to partition 2: the producer uses a different partitioner; set --key-partitioner to match`,
		},
		"delays": {
			[]change{{key: "K", id: "1", commit: 10, lsn: 11, late: 20 * time.Millisecond}, {key: "K", id: "2", commit: 12, lsn: 13, late: 42 * time.Second}, {key: "K", id: "3", commit: 14, lsn: 15, late: 10 * time.Millisecond}},
			"behind the database", outbox.OK, "20ms median, 42s p99, 42s at most",
		},
		"record times that are those of the events": {
			[]change{{key: "K", id: "1", commit: 10, lsn: 11, late: -time.Hour}},
			"behind the database", outbox.NotSeen, "records are older than their commits: table.field.event.timestamp is set, or clocks differ",
		},
		"no records": {nil, order, outbox.NotSeen, `no record has a database log position in its "source" header`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			links := outbox.Check(topic, tailOf(test.changes...), nil)
			require.Equal(t, outbox.Link{Name: test.link, State: test.state, Text: test.text}, find(t, links, test.link))
		})
	}
}

func TestPositionsOfMySQLCompare(t *testing.T) {
	t.Parallel()
	type position struct {
		file        string // without it, the record has no source header
		pos, server int
	}
	for name, test := range map[string]struct {
		positions []position
		state     outbox.State
		text      string
	}{
		"a file number gains a digit": {[]position{{"binlog.999999", 900, 1}, {"binlog.1000000", 4, 1}}, outbox.OK, "none of 2 is out of order"},
		"a name with dots": {
			[]position{{"db1.prod-bin.000003", 100, 1}, {"db1.prod-bin.000003", 300, 1}, {"db1.prod-bin.000003", 200, 1}}, outbox.Wrong, "1 out of order",
		},
		"a name without a number":     {[]position{{"binlog", 100, 1}, {"binlog", 300, 1}, {"binlog", 200, 1}}, outbox.NotSeen, "2 of 3 records could not be compared"},
		"a failover":                  {[]position{{"binlog.000009", 4, 1}, {"binlog.000001", 4, 2}, {"binlog.000001", 9, 2}}, outbox.NotSeen, "1 of 3 records could not be compared"},
		"a renamed binlog":            {[]position{{"old.000001", 4, 1}, {"old.000009", 4, 1}, {"new.000002", 4, 1}}, outbox.NotSeen, "1 of 3 records could not be compared"},
		"a record without a position": {[]position{{"binlog.000001", 4, 1}, {}, {"binlog.000001", 9, 1}}, outbox.NotSeen, "2 of 3 records could not be compared"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tail := outbox.NewTail(kafka.Murmur2, partitions)
			for i, p := range test.positions {
				headers := []*sarama.RecordHeader{{Key: []byte("id"), Value: fmt.Append(nil, i)}}
				if p.file != "" {
					headers = append(headers, &sarama.RecordHeader{Key: []byte("source"), Value: fmt.Appendf(nil,
						`{"connector":"mysql","name":"outbox","ts_ms":1798135597000,"sequence":null,"server_id":%d,"file":%q,"pos":%d,"row":0}`, p.server, p.file, p.pos)})
				}
				r := outbox.FromMessage(&kafka.Record{Key: []byte("K"), Partition: 2, Headers: headers})
				tail.Add(&r)
			}
			link := find(t, outbox.Check(topic, tail, nil), "in order of commits")
			require.Equal(t, test.state, link.State, link.Text)
			require.Contains(t, link.Text, test.text)
		})
	}
}

// Records that deliverystat resends keep their original log position.
func TestReplayedDeadLettersAreNotChecked(t *testing.T) {
	t.Parallel()
	tail := tailOf(change{key: "K", id: "0", commit: 1, lsn: 2}, change{key: "K", id: "2", commit: 12, lsn: 13})
	m := change{key: "K", id: "1", commit: 10, lsn: 11}.record(3)
	m.Headers = append(m.Headers, &sarama.RecordHeader{Key: []byte("deliverystat.accept_late"), Value: []byte("true")})
	r := outbox.FromMessage(m)
	tail.Add(&r)
	require.Equal(t, "none of 2 is out of order", find(t, outbox.Check(topic, tail, nil), "in order of commits").Text)
}

func running(config map[string]string) outbox.Connector {
	return outbox.Connector{Name: "outbox", State: "RUNNING", Tasks: []outbox.Task{{State: "RUNNING"}}, Config: config}
}

func TestLinksAreCheckedFromConnectors(t *testing.T) {
	t.Parallel()
	const task, loss, partition, order = "one running task", "nothing is left out", "one key, one partition", "in order of commits"
	router := map[string]string{"transforms": "position, outbox", "transforms.outbox.type": "io.debezium.transforms.outbox.EventRouter"}
	with := func(key, value string) outbox.Connector {
		config := map[string]string{key: value}
		maps.Copy(config, router)
		return running(config)
	}
	failed := running(router)
	failed.Tasks[0] = outbox.Task{ID: 0, State: "FAILED", Trace: "org.apache.kafka.connect.errors.ConnectException: Unrecoverable exception\n\tat x\nCaused by: org.apache.kafka.common.errors.RecordTooLargeException: The message is 1200096 bytes\n"}
	paused := running(router)
	paused.State = "PAUSED"
	two := running(router)
	two.Tasks = append(two.Tasks, outbox.Task{ID: 1, State: "RUNNING"})
	sqlServer := running(map[string]string{"connector.class": "io.debezium.connector.sqlserver.SqlServerConnector"})
	sqlServer.Tasks = two.Tasks
	mongo := running(map[string]string{
		"transforms": "o", "transforms.o.type": "io.debezium.connector.mongodb.transforms.outbox.MongoEventRouter",
		"transforms.o.collection.fields.additional.placement": "shard:partition",
	})
	postgres := func(class, failover string) outbox.Connector {
		return running(map[string]string{"connector.class": class, "slot.failover": failover})
	}
	const failover, slotLost = "survives a failover", "a PostgreSQL failover loses the replication slot of outbox and its unsent events: " +
		"on version 17 or later, set slot.failover=true and alter the existing slot as in docs/reference/outbox.md#failover"
	for name, test := range map[string]struct {
		connector outbox.Connector
		link      string
		state     outbox.State
		text      string
	}{
		"as it must be":     {running(router), task, outbox.OK, "outbox: RUNNING with one task"},
		"nothing lost":      {running(router), loss, outbox.OK, "an event that cannot be sent stops its connector, as would an event of more than 1,048,576 bytes"},
		"a task has failed": {failed, task, outbox.Wrong, "task 0 of outbox is FAILED (org.apache.kafka.common.errors.RecordTooLargeException: The message is 1200096 bytes): fix the cause, then POST /connectors/outbox/tasks/0/restart"},
		"paused":            {paused, task, outbox.Wrong, "connector outbox is PAUSED: PUT /connectors/outbox/resume, or restart it"},
		"two tasks":         {two, task, outbox.Wrong, "outbox has 2 tasks, which can reorder events: set tasks.max=1"},
		"tolerant":          {with("errors.tolerance", "all"), loss, outbox.Wrong, "errors.tolerance=all of outbox drops an event that cannot be sent, and the task stays RUNNING: set it to none"},
		"inserts skipped":   {with("skipped.operations", "u, c"), loss, outbox.Wrong, "skipped.operations of outbox includes c, so inserts are not sent: remove it"},
		"one replica acks":  {with("producer.override.acks", "1"), loss, outbox.Wrong, "producer.override.acks=1 of outbox loses events when a broker fails: set it to all"},
		"a column chooses the partition": {
			with("transforms.outbox.table.fields.additional.placement", "type:header,shard:partition"), partition, outbox.Wrong,
			"the column shard chooses the partition (table.fields.additional.placement of outbox): let the key choose it",
		},
		"a field of MongoDB chooses the partition": {
			mongo, partition, outbox.Wrong, "the column shard chooses the partition (collection.fields.additional.placement of outbox): let the key choose it",
		},
		"keys are ignored": {
			with("producer.override.partitioner.ignore.keys", "TRUE"), partition, outbox.Wrong,
			"producer.override.partitioner.ignore.keys=true of outbox spreads each key over all partitions: remove it",
		},
		"a task for each database of SQL Server": {
			sqlServer, task, outbox.OK, "outbox: RUNNING with 2 tasks, each for its own databases: a key must never move from one to another",
		},
		"an ordinary slot":                {postgres("io.debezium.connector.postgresql.PostgresConnector", ""), failover, outbox.Warning, slotLost},
		"an ordinary slot, with an alias": {postgres("Postgres", "false"), failover, outbox.Warning, slotLost},
		"a failover slot": {
			postgres("PostgresConnector", "true"), failover, outbox.NotSeen,
			"slot.failover is set, but works only on PostgreSQL 17 or later, with a synced slot on the standby and synchronized_standby_slots on the primary: see docs/reference/outbox.md#failover",
		},
		"requests overtake": {
			with("producer.override.max.in.flight.requests.per.connection", "5"), order, outbox.Wrong,
			"outbox has 5 requests in flight, so retries can reorder events: set producer.override.enable.idempotence=true",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tail := tailOf(change{key: "K", id: "1", commit: 10, lsn: 11})
			link := find(t, outbox.Check(topic, tail, []outbox.Connector{test.connector}), test.link)
			require.Equal(t, outbox.Link{Name: test.link, State: test.state, Text: test.text}, link)
		})
	}
}

// A connector is found by its active topics, by the headers of its records and, before its first record, by
// its configuration.
func TestWritersAreFound(t *testing.T) {
	t.Parallel()
	mux := http.NewServeMux()
	mux.HandleFunc("GET /connect/connectors", func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		if user != "ops" || password != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		_, _ = w.Write([]byte(`{
			"by-topic":{"info":{"config":{}},"status":{"connector":{"state":"RUNNING"},"tasks":[{"id":0,"state":"RUNNING"}]}},
			"by-prefix":{"info":{"config":{"topic.prefix":"shop"}},"status":{"connector":{"state":"RUNNING"},"tasks":[]}},
			"by-router":{"info":{"config":{"transforms":"o","transforms.o.type":"io.debezium.transforms.outbox.EventRouter","transforms.o.route.topic.replacement":"delivery-events"}},"status":{"connector":{"state":"PAUSED"},"tasks":[]}},
			"other":{"info":{"config":{}},"status":{"connector":{"state":"RUNNING"},"tasks":[]}},
			"sink":{"info":{"config":{"topics":"delivery-events"}},"status":{"connector":{"state":"RUNNING"},"tasks":[]}}}`))
	})
	mux.HandleFunc("GET /connect/connectors/{name}/topics", func(w http.ResponseWriter, r *http.Request) {
		topics := map[string]string{"by-topic": "delivery-events", "other": "orders"}[r.PathValue("name")]
		_, _ = fmt.Fprintf(w, `{%q:{"topics":[%q]}}`, r.PathValue("name"), topics)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)

	address := "http://ops:secret@" + server.Listener.Addr().String() + "/connect/"
	found, err := (&outbox.Connect{URL: address, Client: server.Client()}).Writers(t.Context(), "delivery-events", []string{"shop"})
	require.NoError(t, err)
	names := make([]string, len(found))
	for i, c := range found {
		names[i] = c.Name
	}
	require.Equal(t, []string{"by-prefix", "by-router", "by-topic"}, names)
	require.Equal(t, "PAUSED", found[1].State)

	_, err = (&outbox.Connect{URL: server.URL + "/connect", Client: server.Client()}).Writers(t.Context(), "delivery-events", nil)
	require.Equal(t, exit.Usage, exit.Code(err))
	require.ErrorContains(t, err, "401 Unauthorized")
	server.Close()
	_, err = (&outbox.Connect{URL: address, Client: server.Client()}).Writers(t.Context(), "delivery-events", nil)
	require.Equal(t, exit.Unreachable, exit.Code(err))
	require.NotContains(t, err.Error(), "secret")
}

//go:build kubernetes

package kubernetes_test

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	pg "deliverystat/e2e/external/database"
	"deliverystat/e2e/kafka"
)

const (
	loginAddress  = nodeIP + ":9093"
	kafkaPassword = "of the Kafka user"
	source        = "my-events"
)

// shop is what a reader has before the first day: a Kafka that requires a login, a topic with
// field names of its own, and a PostgreSQL table of the same deliveries.
type shop struct {
	t         *testing.T
	kafka     *kafka.Client
	authority []byte // of the broker's certificate, as PEM
	database  *pg.Server
}

func openShop(t *testing.T, dir string) *shop {
	t.Helper()
	cluster, authority, err := broker.StartWithLogin(t.Context(), dir, loginAddress)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	s := &shop{t: t, authority: authority.PEM}
	s.kafka, err = kafka.Connect(cluster.Addresses())
	require.NoError(t, err)
	t.Cleanup(s.kafka.Close)
	require.NoError(t, s.kafka.CreateUser(t.Context(), "deliverystat", kafkaPassword))
	forMonths := map[string]string{"retention.ms": "-1"}
	require.NoError(t, s.kafka.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 3, Configs: forMonths}))

	s.database, err = pg.PostgreSQL(t.Context(), dir)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.database.Close()) })
	s.sql(`CREATE TABLE deliveries (delivery_id text PRIMARY KEY, status text, region text, status_changed_at timestamptz, updated_at timestamptz,
		closed_at timestamptz, promised_by timestamptz, starts_at timestamptz, deleted_at timestamptz, courier text);
		CREATE USER deliverystat; GRANT SELECT ON deliveries TO deliverystat;`)
	forward(t, nodeIP+":5432", fmt.Sprint("127.0.0.1:", s.database.Port))
	return s
}

func (s *shop) sql(script string) string {
	s.t.Helper()
	out, err := s.database.Run(s.t.Context(), script)
	require.NoError(s.t, err)
	return out
}

// store adds n deliveries to the table, and returns their events. Each has taken from one to four steps, the last one ago.
func (s *shop) store(prefix string, n int, ago time.Duration) (events []kafka.Record) {
	s.t.Helper()
	steps, regions := []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERED"}, []string{"seoul", "busan", "jeju"}
	var rows []string
	for i := range n {
		id, region, taken := prefix+strconv.Itoa(i), regions[i%len(regions)], steps[:1+i%7%len(steps)]
		last := time.Now().Add(-ago - time.Duration(i)*time.Second).UTC().Truncate(time.Second)
		for j, status := range taken {
			at := last.Add(time.Duration(j+1-len(taken)) * 5 * time.Minute)
			value := fmt.Appendf(nil, `{"delivery":{"id":%q,"status":%q,"region":%q},"occurred_at":%q}`, id, status, region, at.Format(time.RFC3339))
			events = append(events, kafka.Record{Topic: source, Partition: int32(j % 3), Value: value})
		}
		changed, closed := "'"+last.Format(time.RFC3339)+"'", "NULL"
		if len(taken) == len(steps) {
			closed = changed
		}
		rows = append(rows, fmt.Sprintf("('%s', '%s', '%s', %[4]s, %[4]s, %s)", id, taken[len(taken)-1], region, changed, closed))
	}
	s.sql("INSERT INTO deliveries VALUES " + strings.Join(rows, ",\n"))
	return events
}

// deliver adds n deliveries to the table and to the topic.
func (s *shop) deliver(prefix string, n int) {
	s.t.Helper()
	_, err := s.kafka.Produce(s.t.Context(), s.store(prefix, n, time.Minute)...)
	require.NoError(s.t, err)
}

// live returns the table's number of live deliveries by status, of those whose ID is like pattern.
func (s *shop) live(pattern string) map[string]float64 {
	s.t.Helper()
	counts := map[string]float64{}
	for line := range strings.Lines(s.sql("SELECT status, count(*) FROM deliveries WHERE closed_at IS NULL AND delivery_id LIKE '" + pattern + "' GROUP BY status")) {
		status, number, _ := strings.Cut(strings.TrimSpace(line), "|")
		n, err := strconv.ParseFloat(number, 64)
		require.NoError(s.t, err)
		counts[status] = n
	}
	require.NotEmpty(s.t, counts)
	return counts
}

// forward passes the connections at one address on to another, until the test ends.
func forward(t *testing.T, from, to string) {
	t.Helper()
	listener, err := net.Listen("tcp", from)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, listener.Close()) })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go carry(client, to)
		}
	}()
}

// carry ignores errors, because the client sees each as a closed connection.
func carry(client net.Conn, to string) {
	defer func() { _ = client.Close() }()
	server, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(server, client)
		_ = server.Close()
	}()
	_, _ = io.Copy(client, server)
}

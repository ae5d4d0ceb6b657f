package clitest

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/kafka/kafkatest"
	"deliverystat/processors/records"
)

// Served is a service on a fake broker.
type Served struct {
	Address     string // of the broker
	Broker      string // the flag --kafka-brokers
	HTTP, Admin string // the addresses of the service
	Input       string // the input topic, if it does not have the default name
	Stop        func() Outcome
}

// ServeFor starts a broker, creates the topics with so many partitions, and runs serve with flags until the test ends.
func ServeFor(t *testing.T, partitions string, flags ...string) *Served {
	t.Helper()
	return ServeAt(t, kafkatest.StartBroker(t), partitions, flags...)
}

// ServeAt is ServeFor on the broker at address.
func ServeAt(t *testing.T, address, partitions string, flags ...string) *Served {
	t.Helper()
	require.Equal(t, 0, Invoke(t, "topics", "create", "--kafka-brokers="+address, "--partitions="+partitions, "--replication-factor=1").Code)
	return ServeInstalled(t, address, flags...)
}

// UsersInput is an input without the default name, so that events with the wrong key or partition are rejected.
const UsersInput = "parcels"

// UsersInputFlag selects [UsersInput].
const UsersInputFlag = "--events-topic=" + UsersInput

// ServeUsersInput is ServeFor with [UsersInput].
func ServeUsersInput(t *testing.T, partitions string, flags ...string) *Served {
	t.Helper()
	address := kafkatest.StartBroker(t)
	require.Zero(t, Invoke(t, "topics", "create", "--kafka-brokers="+address, UsersInputFlag, "--partitions="+partitions, "--replication-factor=1").Code)
	s := ServeInstalled(t, address, append([]string{UsersInputFlag}, flags...)...)
	s.Input = UsersInput
	return s
}

// ServeInstalled is ServeAt without creating any topic.
func ServeInstalled(t *testing.T, address string, flags ...string) *Served {
	t.Helper()
	s := &Served{Address: address, Broker: "--kafka-brokers=" + address, HTTP: FreeAddress(t), Admin: FreeAddress(t)}
	_, s.Stop = Background(t, append([]string{
		"serve", s.Broker, "--allow-unsafe", "--instance-id=one", "--session-timeout=6s", "--log-level=error",
		"--state-dir=" + t.TempDir(), "--http-address=" + s.HTTP, "--admin-address=" + s.Admin,
	}, flags...)...)
	AwaitReady(t, s.Admin)
	return s
}

func (s *Served) input() string { return cmp.Or(s.Input, "delivery-events") }

// Await waits until the counts are as given and reflect the whole input.
func (s *Served) Await(t *testing.T, part string) {
	t.Helper()
	query := s.atEndOfInput(t)
	Eventually(t, "the answer has "+part, func() (string, bool) {
		_, body := Get(t, "http://"+s.HTTP+"/v1/counts?"+query)
		return body, strings.Contains(body, part) && strings.Contains(body, `"lag_records":0`)
	})
}

// AsCloser sends a request to a path below /v1/, with the token that ServeWithCloser allows to close deliveries.
func (s *Served) AsCloser(t *testing.T, method, path, body string) (int, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, "http://"+s.HTTP+"/v1/"+path, strings.NewReader(body))
	require.NoError(t, err)
	r.Header.Set("Authorization", "Bearer closer")
	r.Close = true
	response, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer func() { require.NoError(t, response.Body.Close()) }()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.StatusCode, string(text)
}

// DeliveryField returns a member of a delivery in the API. path is in the syntax of gjson.
func (s *Served) DeliveryField(t *testing.T, id, path string) string {
	t.Helper()
	_, body := Get(t, "http://"+s.HTTP+"/v1/deliveries/"+id)
	return gjson.Get(body, path).String()
}

// EvictUntilToday advances stream time with the live delivery "today", and waits until a delivery has its ending.
func (s *Served) EvictUntilToday(t *testing.T, id string, flags ...string) {
	t.Helper()
	SendTo(t, s.Address, s.input(), Event("today", "CREATED", time.Minute))
	Eventually(t, id+" has an ending", func() (string, bool) {
		got := Invoke(t, append([]string{"explain", s.Broker, id, "--output=json"}, flags...)...)
		x := gjson.Parse(got.Stdout)
		processed := x.Get("table.agrees").Bool() && x.Get("table.position").Int() >= x.Get("searched.to_position").Int()
		return got.Stdout + got.Stderr, x.Get("state").Str == "evicted" && processed
	})
}

// AcceptedLate returns the keys of the input's records that have the accept-late header.
func (s *Served) AcceptedLate(t *testing.T) (keys []string) {
	t.Helper()
	Send(t, s.Address, Record{Key: "end"})
	client, err := kgo.NewClient(kgo.SeedBrokers(s.Address), kgo.ConsumeTopics("delivery-events"))
	require.NoError(t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		fetches := client.PollFetches(ctx)
		require.NoError(t, fetches.Err())
		for _, r := range fetches.Records() {
			if string(r.Key) == "end" {
				return keys
			}
			for _, h := range r.Headers {
				if h.Key == records.HeaderAcceptLate {
					keys = append(keys, string(r.Key))
				}
			}
		}
	}
}

// RequireVerified requires that verify --from=events passes, and returns its output.
func (s *Served) RequireVerified(t *testing.T, flags ...string) string {
	t.Helper()
	got := Invoke(t, append([]string{"verify", s.Broker, "--from=events"}, flags...)...)
	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	return got.Stdout
}

// DeadLetters are the lines of dead-letters list.
func (s *Served) DeadLetters(t *testing.T, flags ...string) []string {
	t.Helper()
	got := Invoke(t, append([]string{"dead-letters", "list", s.Broker}, flags...)...)
	require.Equal(t, 0, got.Code, got.Stderr)
	if got.Stdout == "" {
		return nil
	}
	return strings.Split(strings.TrimSuffix(got.Stdout, "\n"), "\n")
}

// AwaitDeadLetters waits until so many dead letters can be read.
func (s *Served) AwaitDeadLetters(t *testing.T, n int) []string {
	t.Helper()
	var lines []string
	Eventually(t, "dead letters", func() (string, bool) {
		lines = s.DeadLetters(t, "--output=json")
		return strings.Join(lines, "\n"), len(lines) == n
	})
	return lines
}

// Administer calls f with an admin client of the broker.
func (s *Served) Administer(t *testing.T, f func(sarama.ClusterAdmin) error) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin([]string{s.Address}, sarama.NewConfig())
	require.NoError(t, err)
	require.NoError(t, f(admin))
	require.NoError(t, admin.Close())
}

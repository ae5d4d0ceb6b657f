package clitest

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
)

// Record is a record that a test puts into the input.
type Record struct {
	Key, Value string
	Headers    map[string]string
	Ago        time.Duration // by how much the record's timestamp lies before now
}

// Event is a native event that occurred so long ago.
func Event(id, status string, ago time.Duration) Record {
	at := time.Now().Add(-ago).UTC().Format(time.RFC3339Nano)
	return Record{Key: id, Value: `{"delivery_id":"` + id + `","status":"` + status + `","occurred_at":"` + at + `"}`}
}

// Send puts records into the input, where Java's producers put them.
func Send(t *testing.T, broker string, records ...Record) {
	t.Helper()
	SendTo(t, broker, "delivery-events", records...)
}

// SendTo is Send for any topic.
func SendTo(t *testing.T, broker, topic string, records ...Record) {
	t.Helper()
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	config.Producer.Return.Successes = true
	config.Producer.MaxMessageBytes = 1_040_000
	config.Producer.Partitioner = kafka.Murmur2.Partitioner()
	producer, err := sarama.NewSyncProducer([]string{broker}, config)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()
	for _, r := range records {
		m := &sarama.ProducerMessage{
			Topic: topic, Key: sarama.StringEncoder(r.Key),
			Value: sarama.StringEncoder(r.Value), Timestamp: time.Now().Add(-r.Ago),
		}
		for k, v := range r.Headers {
			m.Headers = append(m.Headers, sarama.RecordHeader{Key: []byte(k), Value: []byte(v)})
		}
		_, _, err := producer.SendMessage(m)
		require.NoError(t, err)
	}
}

// Day is a unit for the ages of events.
const Day = 24 * time.Hour

// OldEvent is an event that was also produced so long ago.
func OldEvent(id, status string, ago time.Duration) Record {
	e := Event(id, status, ago)
	e.Ago = ago
	return e
}

// SendBy writes records to a topic, each to the partition that a key hash names.
func SendBy(t *testing.T, broker, topic string, hasher kafka.Hasher, records map[string]string) {
	t.Helper()
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = hasher.Partitioner()
	producer, err := sarama.NewSyncProducer([]string{broker}, config)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()
	for key, value := range records {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(key), Value: sarama.StringEncoder(value)})
		require.NoError(t, err)
	}
}

package kafka

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
)

// consumerWait is a consumer's fetch.max.wait.ms. It is short because closing a consumer waits for the
// pending fetch.
const consumerWait = 250 * time.Millisecond

// ClientConfig describes how to reach Kafka.
type ClientConfig struct {
	Brokers  []string
	ClientID string
	// Hasher partitions produced records by key; default Murmur2, because Goka's FNV disagrees
	// with Debezium.
	Hasher Hasher
	// Compression is the codec of all producers; default LZ4. Snappy decompresses more slowly in
	// Sarama; none saves a tenth of a source's CPU time, but writes three times the bytes.
	Compression Compression
	// Rack lets consumers fetch from a replica in this rack, if the brokers select replicas by
	// rack. A follower serves the same committed records, only later. [Log] always asks the
	// leader, because it decides where a partition ends.
	Rack string
	// PropertiesFile is the file that the settings come from, if any. It is only named in errors.
	PropertiesFile string
	// Tune is applied last to the configuration of every client, for TLS and SASL. It may be nil.
	Tune func(*sarama.Config)
	// Adapt is told why the first connection has failed, and reports whether Tune has changed so that another
	// attempt may succeed. It may be nil.
	Adapt func(error) bool
}

// Sarama returns a fresh configuration for a plain client: read committed, no topic creation,
// retries during leader elections. Sarama and Goka modify a configuration, so none is shared.
func (c ClientConfig) Sarama() *sarama.Config {
	s := sarama.NewConfig()
	s.Version = sarama.V3_6_0_0 // the upper bound; each request uses what the broker offers
	s.ClientID = c.ClientID
	s.Metadata.AllowAutoTopicCreation = false
	s.Metadata.Full = false // or the client would wait for unrelated topics without a leader
	s.Metadata.RefreshFrequency = time.Minute
	s.Metadata.Retry.Max = 16
	s.Metadata.Retry.BackoffFunc = Backoff(50*time.Millisecond, 500*time.Millisecond)
	s.Net.DialTimeout = 10 * time.Second
	s.Net.ReadTimeout = 15 * time.Second
	s.Net.WriteTimeout = 15 * time.Second
	// Read committed also makes OffsetFetch wait for pending transactional
	// offsets (RequireStable).
	s.Consumer.IsolationLevel = sarama.ReadCommitted
	s.Consumer.Return.Errors = true
	s.Consumer.Fetch.Default = 256 << 10 // per partition; larger fetches only cost memory
	s.Consumer.MaxWaitTime = consumerWait
	s.ChannelBufferSize = 256
	s.RackID = c.Rack
	s.Producer.Compression = c.Compression.Codec()
	s.Producer.CompressionLevel = CompressionLevel(s.Producer.Compression)
	if c.Tune != nil {
		c.Tune(s)
	}
	return s
}

// FromLeaders returns the configuration without a rack. It is for small topics that every
// response waits for: a follower may learn of a commit up to replica.fetch.wait.max.ms late.
func (c ClientConfig) FromLeaders() ClientConfig {
	c.Rack = ""
	return c
}

// Connect opens a client that knows the brokers. Sarama discovers them with the metadata of a topic.
// An error of that topic, such as a partition without a leader, is left to its first use.
func Connect(brokers []string, s *sarama.Config, topic string) (sarama.Client, error) {
	client, err := sarama.NewClient(brokers, s)
	if err != nil {
		return nil, fmt.Errorf("connecting to Kafka: %w", err)
	}
	bootstrap := client.LeastLoadedBroker() // no other is known yet
	if err := client.RefreshMetadata(topic); len(client.Brokers()) == 0 {
		return nil, fmt.Errorf("connecting to Kafka: %w", errors.Join(err, client.Close()))
	}
	// Sarama would keep this connection unused. It reopens it if it loses all other brokers.
	_ = bootstrap.Close()
	return client, nil
}

// Until returns a configuration whose clients stop waiting between retries when ctx is
// done. Sarama takes no context, and would retry an unreachable broker for longer than a
// shutdown may take. Requests in flight can still complete.
func (c ClientConfig) Until(ctx context.Context) ClientConfig {
	tune := c.Tune
	c.Tune = func(s *sarama.Config) {
		if tune != nil {
			tune(s)
		}
		delay := s.Metadata.Retry.BackoffFunc
		s.Metadata.Retry.BackoffFunc = func(retries, maxRetries int) time.Duration {
			d := delay(retries, maxRetries)
			if ctx.Err() != nil {
				d = min(d, time.Millisecond)
			}
			return d
		}
	}
	return c
}

// Backoff returns delays that double from minDelay to maxDelay. Sarama counts retries from 0.
func Backoff(minDelay, maxDelay time.Duration) func(retries, maxRetries int) time.Duration {
	b := backoff.Exponential{Min: minDelay, Max: maxDelay}
	return func(retries, _ int) time.Duration { return b.Delay(retries) }
}

// Compression is a value of Kafka's compression.type: none, gzip, snappy, lz4 or zstd.
type Compression string

// Codec returns Sarama's codec. Any other name, such as the empty one, means LZ4.
func (c Compression) Codec() sarama.CompressionCodec {
	var codec sarama.CompressionCodec
	if err := codec.UnmarshalText([]byte(c)); err != nil {
		return sarama.CompressionLZ4
	}
	return codec
}

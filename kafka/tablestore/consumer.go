package tablestore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// A broker answers a fetch as soon as it has a record, so a long fetch.max.wait.ms delays no row. But Sarama cannot
// cancel a fetch, so a partition that is added to the consumer waits for the fetch of the other partitions.
const (
	// waitOfSeveralPartitions applies if readers need the rows of an added partition. Their staleness grows during that wait.
	waitOfSeveralPartitions = 250 * time.Millisecond
	longWait                = 2 * time.Second
)

// sharedConsumer consumes the partitions of one table. It is connected only while in use: a replica that owns all
// partitions follows none.
type sharedConsumer struct {
	ctx     context.Context //nolint:containedctx // its end closes the connections, which outlast any single user
	client  kafka.ClientConfig
	lookups sarama.Client
	table   string
	wait    time.Duration

	mu      sync.Mutex  // held while connecting, which all users need
	current *connection // nil without users
}

// connection is a consumer, from its first user until the last one has left.
type connection struct {
	client     sarama.Client
	consumer   sarama.Consumer
	disconnect context.CancelFunc
	users      int            // guarded by sharedConsumer.mu
	closing    sync.WaitGroup // counts the users until their partition consumers are closed
}

// consume returns the records of a partition from offset on. Unless it fails, stop must follow.
func (c *sharedConsumer) consume(partition int32, offset int64) (records sarama.PartitionConsumer, stop func(), err error) {
	conn, err := c.acquire()
	if err != nil {
		return nil, nil, fmt.Errorf("opening the consumer of a follower: %w", err)
	}
	records, err = conn.consumer.ConsumePartition(c.table, partition, offset)
	if err != nil {
		c.release(conn, func() {})
		return nil, nil, fmt.Errorf("following partition %d: %w", partition, err)
	}
	closeRecords := func() { _ = records.Close() } // it only reads
	return records, func() { c.release(conn, closeRecords) }, nil
}

// clients returns the client for lookups, and that of the consumer if it is connected. The latter may be closed at any time.
func (c *sharedConsumer) clients() []sarama.Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.current == nil {
		return []sarama.Client{c.lookups}
	}
	return []sarama.Client{c.lookups, c.current.client}
}

func (c *sharedConsumer) acquire() (*connection, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.current == nil {
		conn, err := c.connect()
		if err != nil {
			return nil, err
		}
		c.current = conn
	}
	c.current.users++
	c.current.closing.Add(1)
	return c.current, nil
}

func (c *sharedConsumer) connect() (*connection, error) {
	ctx, disconnect := context.WithCancel(c.ctx)
	config := c.client.Until(ctx).Sarama()
	config.Consumer.MaxWaitTime = c.wait
	config.Consumer.Retry.Backoff = 200 * time.Millisecond
	kafka.CloseAfter(ctx, config, 0)
	client, err := kafka.Connect(c.client.Brokers, config, c.table)
	if err != nil {
		disconnect()
		return nil, err
	}
	consumer, err := sarama.NewConsumerFromClient(separateLookups{client, c.lookups})
	if err != nil {
		disconnect()
		return nil, errors.Join(err, client.Close())
	}
	return &connection{client: client, consumer: consumer, disconnect: disconnect}, nil
}

// release ends the use of a connection. closeRecords waits for the pending fetch, so the last user disconnects first.
func (c *sharedConsumer) release(conn *connection, closeRecords func()) {
	c.mu.Lock()
	conn.users--
	last := conn.users == 0
	if last {
		c.current = nil
		conn.disconnect()
	}
	c.mu.Unlock()
	closeRecords()
	conn.closing.Done()
	if last {
		conn.closing.Wait()
		_ = errors.Join(conn.consumer.Close(), conn.client.Close()) // it only reads
	}
}

// separateLookups is a client that fetches offsets through another client. A broker answers the requests of a connection in
// order, and the consumer looks up two offsets for each added partition. Each lookup would wait for a pending fetch.
type separateLookups struct {
	sarama.Client

	lookups sarama.Client
}

func (c separateLookups) GetOffset(topic string, partition int32, at int64) (int64, error) {
	return c.lookups.GetOffset(topic, partition, at) //nolint:wrapcheck // the consumer's own call
}

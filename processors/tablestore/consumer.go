package tablestore

import (
	"errors"
	"sync"

	"github.com/IBM/sarama"
)

// sharedConsumer is connected only while in use: a replica that owns all partitions follows none.
type sharedConsumer struct {
	connect func() (sarama.Client, error)

	mu       sync.Mutex // held while connecting, which all users need
	users    int
	client   sarama.Client
	consumer sarama.Consumer
}

// acquire returns the consumer. Unless it fails, release must follow.
func (c *sharedConsumer) acquire() (sarama.Consumer, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.users == 0 {
		var err error
		if c.client, err = c.connect(); err != nil {
			return nil, err
		}
		if c.consumer, err = sarama.NewConsumerFromClient(c.client); err != nil {
			return nil, errors.Join(err, c.client.Close())
		}
	}
	c.users++
	return c.consumer, nil
}

func (c *sharedConsumer) release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.users--; c.users == 0 {
		_ = errors.Join(c.consumer.Close(), c.client.Close()) // it only reads
	}
}

// Package syncproducer opens producers that wait until all in-sync replicas have their records.
package syncproducer

import (
	"cmp"
	"fmt"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
)

// Options are the settings in which producers differ.
type Options struct {
	// Topic is looked up first, so that [Producer.Client] knows the brokers. Otherwise Sarama would request a
	// producer ID from a single bootstrap address, even if that address is dead.
	Topic       string
	Partitioner sarama.PartitionerConstructor
	Retries     int
	// Idempotent keeps retries from duplicating or reordering records.
	Idempotent bool
	// Limits of a request and of a record; 0 keeps those of the configuration.
	MaxRequestRecords, MaxRecordBytes int
}

// Producer is a synchronous producer with its own client.
type Producer struct {
	sarama.SyncProducer
	Client sarama.Client
}

func (o Options) applyTo(c *sarama.Config) {
	c.Producer.RequiredAcks = sarama.WaitForAll
	c.Producer.Return.Successes, c.Producer.Return.Errors = true, true
	c.Producer.Partitioner, c.Producer.Retry.Max = o.Partitioner, o.Retries
	c.Producer.Flush.MaxMessages = cmp.Or(o.MaxRequestRecords, c.Producer.Flush.MaxMessages)
	c.Producer.MaxMessageBytes = cmp.Or(o.MaxRecordBytes, c.Producer.MaxMessageBytes)
	if o.Idempotent {
		c.Producer.Idempotent, c.Net.MaxOpenRequests = true, 1
	}
}

// Open applies o to c and connects.
func Open(brokers []string, c *sarama.Config, o Options) (p *Producer, err error) {
	o.applyTo(c)
	p = &Producer{}
	if p.Client, err = kafka.Connect(brokers, c, o.Topic); err != nil {
		return nil, err
	}
	if p.SyncProducer, err = sarama.NewSyncProducerFromClient(p.Client); err != nil {
		_ = p.Client.Close() // nothing was sent
		return nil, fmt.Errorf("connecting producer: %w", err)
	}
	return p, nil
}

// Close disconnects. It cannot lose records, since every send has returned its result.
func (p *Producer) Close() {
	_ = p.SyncProducer.Close()
	_ = p.Client.Close()
}

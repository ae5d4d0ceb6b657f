package demo

import (
	"crypto/rand"
	"fmt"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/kafka"
)

// startBroker starts the embedded broker, and returns the settings of its clients.
//
// Every user of the machine can connect to that broker. A copy of a real topic would bypass the ACLs of its cluster,
// so the broker then requires a password that only this process knows.
func (o *Options) startBroker() (*kfake.Cluster, kafka.ClientConfig, error) {
	options := []kfake.Opt{kfake.NumBrokers(1)}
	client := kafka.ClientConfig{ClientID: instance, Hasher: o.Hasher()}
	if o.Topic != nil {
		password := rand.Text()
		options = append(options, kfake.EnableSASL(), kfake.Superuser(sarama.SASLTypePlaintext, instance, password))
		client.Tune = func(s *sarama.Config) {
			s.Net.SASL.Enable, s.Net.SASL.Mechanism = true, sarama.SASLTypePlaintext
			s.Net.SASL.User, s.Net.SASL.Password = instance, password
		}
	}
	broker, err := kfake.NewCluster(options...)
	if err != nil {
		return nil, client, fmt.Errorf("starting the embedded broker: %w", err)
	}
	client.Brokers = broker.ListenAddrs()
	return broker, client, nil
}

package command

import (
	"context"

	"deliverystat/cmd/internal/config"
	"deliverystat/desk/store"
	"deliverystat/operations/inspect/brokers"
)

// DeskFlags are the flags of the commands that use the desk topic.
type DeskFlags struct{ config.Deployment }

// OpenDesk connects to Kafka and finds the topic of the desk.
func (o *DeskFlags) OpenDesk(ctx context.Context, p *Process) (*store.Topic, *brokers.Cluster, error) {
	cluster, err := p.Connect(ctx, "rules", &o.Kafka, o.Hasher())
	if err != nil {
		return nil, nil, err
	}
	topics := o.Topics()
	if err := p.RequireCreated(cluster, topics.Desk); err != nil {
		return nil, nil, err
	}
	return &store.Topic{Client: cluster.Config, Name: topics.Desk, Writer: topics.DeskWriter()}, cluster, nil
}

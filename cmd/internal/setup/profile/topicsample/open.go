package topicsample

import (
	"log/slog"
	"strings"

	"deliverystat/cmd/internal/base/brokers"
	"deliverystat/cmd/internal/base/config"
	"deliverystat/cmd/internal/base/exit"
	"deliverystat/schemas"
)

// Open returns a topic of a cluster. The topic is read with the schema registry, if the flags name one.
func Open(cluster *brokers.Cluster, name string, registry *config.SchemaRegistry, logger *slog.Logger) (*Topic, error) {
	topic := &Topic{Client: cluster.Client, Name: name, Registry: strings.Join(registry.SchemaRegistryURL, ",")}
	if len(registry.SchemaRegistryURL) == 0 {
		return topic, nil
	}
	client, err := registry.SchemaClient(logger)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	topic.Schemas = schemas.New(schemas.Options{Client: client, Name: topic.Registry, Logger: logger})
	return topic, nil
}

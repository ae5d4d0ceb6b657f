package command

import (
	"log/slog"
	"slices"
	"strings"

	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/schemas"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/setup/topicsample"
)

// OpenTopics returns topics of a cluster. They are read with the schema registry, if the flags name one.
func OpenTopics(cluster *brokers.Cluster, names []string, registry *config.SchemaRegistry, logger *slog.Logger) (*topicsample.Topics, error) {
	topics := &topicsample.Topics{Client: cluster.Client, Names: names, Registry: strings.Join(registry.SchemaRegistryURL, ",")}
	if len(registry.SchemaRegistryURL) == 0 {
		return topics, nil
	}
	client, err := registry.SchemaClient(logger)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	topics.Schemas = schemas.New(schemas.Options{Client: client, Name: topics.Registry, Logger: logger})
	return topics, nil
}

// CheckTopicNames checks the values of --topic, and returns each name once.
func CheckTopicNames(names []string, problems *config.Problems) (distinct []string) {
	for _, name := range names {
		if !config.IsTopicName(name) {
			problems.Add("topic", "want names of topics, comma-separated, got %q", name)
		}
		if !slices.Contains(distinct, name) {
			distinct = append(distinct, name)
		}
	}
	return distinct
}

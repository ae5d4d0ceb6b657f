package broker

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
)

// StartInRacks starts n nodes that direct consumers to the replica in their rack. Node 1 is in
// rack-1, and so on. They log each request, for [Cluster.Served].
func StartInRacks(ctx context.Context, dir string, n int) (*Cluster, error) {
	c, err := allocate(ctx, dir, n)
	if err != nil {
		return nil, err
	}
	c.overrides = []string{"replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector"}
	c.log4j = log4j + "logger.requests.name = kafka.request.logger\nlogger.requests.level = DEBUG\n"
	for i, node := range c.nodes {
		node.overrides = []string{fmt.Sprintf("broker.rack=rack-%d", i+1)}
	}
	return c, c.formatAndStart(ctx)
}

// Served returns the bytes of records that node id (from 1) has sent to the clients with an ID, by
// topic and partition.
func (c *Cluster) Served(id int, clientID string) (map[string]map[int32]int, error) {
	log, err := os.ReadFile(c.LogFile(id))
	if err != nil {
		return nil, fmt.Errorf("reading the broker's log: %w", err)
	}
	served := map[string]map[int32]int{}
	for line := range bytes.Lines(log) {
		_, text, found := bytes.Cut(line, []byte("Completed request:"))
		if !found || !bytes.HasSuffix(text, []byte("\n")) || !bytes.Contains(text, []byte(`"requestApiKeyName":"FETCH"`)) {
			continue
		}
		var fetch struct {
			RequestHeader struct{ ClientID string }
			Response      struct {
				Responses []struct {
					Topic      string
					Partitions []struct {
						PartitionIndex     int32
						RecordsSizeInBytes int
					}
				}
			}
		}
		if err := json.Unmarshal(text, &fetch); err != nil {
			return nil, fmt.Errorf("reading the broker's log: %w", err)
		}
		for _, topic := range fetch.Response.Responses {
			for _, p := range topic.Partitions {
				if fetch.RequestHeader.ClientID != clientID || p.RecordsSizeInBytes == 0 {
					continue
				}
				if served[topic.Topic] == nil {
					served[topic.Topic] = map[int32]int{}
				}
				served[topic.Topic][p.PartitionIndex] += p.RecordsSizeInBytes
			}
		}
	}
	return served, nil
}

// Package simulate is the producer of the command simulate and of the demo. It produces records to Kafka, from
// simulated deliveries or from a file.
//
// Its producer is idempotent, waits for all in-sync replicas, and by default partitions by the
// same key hash as the Java client. A record counts as sent once it is acknowledged, so expected
// counts written after [Producer.Close] describe what is in the topic.
package simulate

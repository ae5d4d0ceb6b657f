package warnings

import "deliverystat/codecs/input"

// AdviceFixProducer is the remedy for records with a missing or foreign key, or in the wrong partition. It keeps
// everything that a deployment has. It names the key and the partitioner together, because a producer that only gains
// a key may still choose the wrong partition.
const AdviceFixProducer = input.AdviceSetKey + ", with the partitioner that --key-partitioner names " +
	"(for the default, librdkafka needs partitioner=murmur2_random)"

// AdviceStartOver returns the remedy that needs no change of the producer. A table is tied to its input, so that topic can
// only become the source of a deployment with other topics.
func AdviceStartOver(inputTopic string) string {
	return "if the deployment is new, you can keep the producer as it is: run topics create and serve with " +
		"--sources=" + inputTopic + " --topic-prefix=" + inputTopic + "-v2- (or another prefix, if that one is taken or not permitted) " +
		"and without --events-topic, which counts the topic again, " +
		"and leaves the present topics behind, with their history, thresholds, claims and notifications"
}

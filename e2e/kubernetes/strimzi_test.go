//go:build kubernetes

package kubernetes_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// The upgrade note releases a KafkaTopic that an older chart has created for the user's own topic.
// No operator runs here, so the test reports the condition in its place.
func TestAKeptKafkaTopicCanBeReleased(t *testing.T) {
	l := &lab{t: t, dir: os.Getenv(envDir)}
	l.defineKinds("kafka.strimzi.io", "KafkaTopic", "KafkaUser")
	l.run("kubectl", "create", "namespace", "kafka")
	t.Cleanup(func() { l.removeNamespace("kafka") })
	helm := func(args ...string) string { return l.run("helm", append(args, "--namespace=kafka")...) }
	topic := func(path string) string {
		return l.run("kubectl", "--namespace=kafka", "get", "kafkatopic", "orders", "--ignore-not-found", "--output=jsonpath="+path)
	}
	values := "--set=config.kafka-brokers=kafka:9092,config.events-topic=orders,strimzi.enabled=true,strimzi.cluster=main," +
		"persistence.enabled=false,nodeSelector.no=node" // no pod needs to run
	const declared = `topicName: "orders"`
	helm("install", release, chart, values, "--set=strimzi.input=true") // the default of the older charts
	require.Contains(t, helm("get", "manifest", release), declared)

	helm("upgrade", release, chart, values)

	require.NotContains(t, helm("get", "manifest", release), declared)
	require.Equal(t, "orders", topic("{.spec.topicName}"), "Helm keeps the resource")

	r := newReader(l)
	r.add("release.sh", r.example(upgradePage, "release-topic"))
	steps := r.start("release-topic", "bash release.sh")
	l.eventually("the topic is annotated", func() (string, bool) {
		managed := topic(`{.metadata.annotations.strimzi\.io/managed}`)
		return managed, managed == "false"
	})
	l.run("kubectl", "--namespace=kafka", "patch", "kafkatopic", "orders", "--type=merge", "--patch", `{"status":{"conditions":[{"type":"Unmanaged","status":"True"}]}}`)
	<-steps.Done() // kubectl wait has a timeout
	require.Zero(t, steps.ExitCode())
	require.Empty(t, topic("{.metadata.name}"))
}

package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
)

func TestOnlyTheFirstRecordOfAnHourHasTheSmallerValues(t *testing.T) {
	t.Parallel()
	const topic = "counts-history"
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, topic))
	counts := &model.Counts{Complete: true, Uniform: true, Groups: map[string]model.ScopeCounts{}}
	for city := range 40 {
		scope := fmt.Sprint("region=city-", city)
		counts.Groups[scope] = model.ScopeCounts{Scope: scope, Counts: []model.StatusCount{{Status: "CREATED", Live: int64(city + 1)}}}
	}
	r := NewRecorder(RecorderConfig{
		Client: kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}, Topic: topic, Dimensions: []model.Dimension{model.Region},
	})
	defer r.producer.Close()
	r.producer.Budget = time.Minute

	// The topic keeps the producer's timestamps, so the recorder's estimate of the brokers' clock sets the time.
	start := time.Now().Truncate(time.Hour)
	record := func(minute int) error {
		r.ahead = time.Until(start.Add(time.Duration(minute) * time.Minute))
		return r.record(t.Context(), &model.PastCounts{EventTime: model.None, Scopes: []model.ScopeCounts{{}}}, counts)
	}
	for _, minute := range []int{12, 13, 58, 62, 63} {
		require.NoError(t, record(minute))
	}
	r.producer.Close() // a connection keeps its budget
	r.cfg.Topic, r.producer.Budget = "missing", time.Millisecond
	require.Error(t, record(122))
	r.producer.Close()
	r.cfg.Topic, r.producer.Budget = topic, time.Minute
	require.NoError(t, record(122)) // a failure of the large record must not cost the minute
	require.NoError(t, record(123))

	var cities []int
	for client := kafkatest.Connect(t, cluster, kgo.ConsumeTopics(topic)); len(cities) < 7; {
		fetches := client.PollFetches(t.Context())
		require.NoError(t, fetches.Err())
		for _, record := range fetches.Records() {
			cities = append(cities, len(read(record.Value).Scopes)-1)
		}
	}
	require.Equal(t, []int{40, 30, 30, 40, 30, 30, 40}, cities)
}

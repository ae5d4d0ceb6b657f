package samples_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
)

func TestRecordTimesFollowTheLinesOfAFileWithoutTimestamps(t *testing.T) {
	p, err := input.ParseProfile([]byte("name: p\nevent: {delivery_id: id, status: state, occurred_at: [at, $record]}"))
	require.NoError(t, err)
	decoder, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	const event = `{"id":1,"state":"CREATED"}`
	for name, file := range map[string]string{
		"JSON lines":       strings.Repeat(event+"\n", 20),
		"one array":        "[" + strings.Repeat(event+",", 19) + event + "]",
		"CSV, empty times": "id,state,at\n" + strings.Repeat("1,CREATED,\n", 20),
		"kcat, no ts":      strings.Repeat(`{"partition":0,"offset":0,"ts":-1,"payload":`+event+"}\n", 20),
	} {
		reader, feed := samples.NewReader(strings.NewReader(file)), samples.NewFeed(decoder)
		last := int64(0)
		for range 20 {
			var record samples.Record
			require.NoError(t, reader.Read(&record), name)
			at := feed.Decode(&record).Event.OccurredAt
			require.Greater(t, at/1e6, last/1e6, "%s: Kafka keeps milliseconds", name)
			require.Equal(t, at, record.Time, name)
			last = at
		}
	}
}

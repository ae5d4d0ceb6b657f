package table_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// A source that is a former input has the index of an event in its own source. If the processor rejects one
// event of such a record, it appends the index within that record to the dead letter.
func TestTheHeaderOfTheProcessorFollowsThatOfTheProducer(t *testing.T) {
	t.Parallel()
	letter := &kafka.Record{Headers: []*kafka.Header{
		{Key: []byte(records.HeaderSourceIndex), Value: []byte("7")},
		{Key: []byte(records.HeaderSourceIndex), Value: []byte("1")},
		{Key: []byte(records.HeaderReason), Value: []byte(model.Future)},
	}}

	require.Equal(t, "1", string(table.Header(letter, records.HeaderSourceIndex)))
	require.Nil(t, table.Header(letter, records.HeaderReread))
}

func TestARecordKeepsAllThatADecoderCanRead(t *testing.T) {
	t.Parallel()
	r := table.Record(&kafka.Record{
		Topic: "orders", Key: []byte("a"), Value: []byte("{}"), Timestamp: time.Unix(0, day(1)),
		Headers: []*kafka.Header{{Key: []byte("h"), Value: []byte("1")}, {Key: []byte("h"), Value: []byte("2")}},
	})

	require.Equal(t, []input.Header{{Key: "h", Value: []byte("1")}, {Key: "h", Value: []byte("2")}}, r.Headers())
	r.Headers = nil // functions are never equal
	require.Equal(t, &input.Record{Topic: "orders", Key: "a", Value: []byte("{}"), Timestamp: day(1)}, r)
	require.EqualValues(t, model.None, table.Record(&kafka.Record{}).Timestamp)
}

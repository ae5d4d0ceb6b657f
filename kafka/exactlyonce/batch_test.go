package exactlyonce

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
)

type lazyText string

func (s lazyText) AppendTo(b []byte) []byte { return append(b, s...) }

// Two writers take turns, so each gets memory that the other has used, while its own batch is under way.
func TestBatchesKeepTheirRecordsWhileMemoryIsReused(t *testing.T) {
	clock := &brokerClock{local: time.Now}
	valueOf := func(key string) string { return strings.Repeat(key, batchBytes/3) } // two fit into a batch
	writerOf := func(keys string) *partitionWriter {
		l := &partitionWriter{}
		for key := range strings.SplitSeq(keys, "") {
			l.records = append(l.records, &Emitted{Key: key, Lazy: lazyText(valueOf(key)), Headers: []kafka.Header{{Key: []byte(key)}}})
		}
		return l
	}
	writers, sent := []*partitionWriter{writerOf("abcde"), writerOf("vwxyz")}, make([]string, 2)
	for turn := range 8 {
		l := writers[turn%2]
		if l.batch != nil {
			for _, r := range l.batch.Records {
				require.True(t, valueOf(string(r.Key)) == string(r.Value), "value of %s", r.Key) //nolint:testifylint // too long to print
				require.Equal(t, []*kafka.Header{{Key: r.Key}}, r.Headers)
				sent[turn%2] += string(r.Key)
			}
			l.acknowledged()
		}
		if len(l.records) > 0 {
			var err error
			l.batch, err = l.nextBatch(clock)
			require.NoError(t, err)
		}
	}
	require.Equal(t, []string{"abcde", "vwxyz"}, sent)
}

func TestARecordListThatGrewInABacklogIsNotReused(t *testing.T) {
	backlog, afterwards := make([]Emitted, 10_000), make([]Emitted, 10, 10_000)
	txn := transaction{[]partitionEpoch{{records: backlog}, {records: afterwards}}}

	txn.recycle()

	require.Nil(t, txn.epochs[0].records, "it belongs to the pool")
	require.NotNil(t, txn.epochs[1].records, "it is left to the garbage collector")
}

package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/sourceprogress"
	"deliverystat/views"
)

// A busy producer has an open transaction at every probe.
func TestConsecutiveTransactionsDoNotHang(t *testing.T) {
	m := &topicCopy{open: sourceprogress.OpenWatch{}}
	for minute := range int64(10) {
		at := monday.Add(time.Duration(minute) * time.Minute)
		ends := &views.Probe{At: at, Stable: []int64{7, 100 * minute}, High: []int64{7, 100*minute + 5}}

		require.NoError(t, m.checkTransactions(ends), "minute %d", minute)
	}
}

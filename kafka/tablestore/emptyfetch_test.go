package tablestore

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/backoff"
	"deliverystat/internal/testtier"
)

// A broker throttles a fetch by responding without partitions, which does not mean that they are idle.
func TestAFollowerReportsWithheldRows(t *testing.T) {
	testtier.Slow(t)
	l := newLedger(t)
	var throttled atomic.Bool
	l.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		l.KeepControl()
		if !throttled.Load() {
			return nil, nil, false
		}
		_ = backoff.Pause(t.Context(), time.Millisecond) // keeps the consumer from spinning
		response := request.ResponseKind().(*kmsg.FetchResponse)
		response.ThrottleMillis = 1
		return response, nil, true
	})
	l.write(t, 1)
	var log text
	f, a, _ := l.follow(t, t.TempDir(), &log)
	l.requirePublished(t, f, a)

	throttled.Store(true)
	l.write(t, 3)

	require.Eventually(t, func() bool { return log.contains("this client is over its quota") }, patience, 5*time.Millisecond)
	throttled.Store(false)
	l.requirePublished(t, f, a)
}

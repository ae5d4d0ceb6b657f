package archive_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/operations/archive"
)

func TestAHiddenRetentionDoesNotPostponeTheFirstDay(t *testing.T) {
	l := newLog(t, 2)
	l.produce(1, "01 10:00", "expired", "DELIVERED")
	l.cut(1, 1)
	l.produce(0, "10 10:00", "a", "DELIVERED")
	l.cluster.ControlKey(kmsg.DescribeConfigs.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		l.cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.DescribeConfigsResponse)
		response.Resources = []kmsg.DescribeConfigsResponseResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ErrorCode: kerr.InvalidRequest.Code}}
		return response, nil, true
	})
	folder := t.TempDir()

	_, err := l.run(folder, "11 12:00")
	require.ErrorContains(t, err, "set --since to a day within the retention")

	_, err = l.run(folder, "11 12:00", func(a *archive.Archive) { a.Since = new(archive.DayOf(at(t, "10 00:00"))) })
	require.NoError(t, err)
	l.produce(0, "11 13:00", "b", "DELIVERED")
	_, err = l.run(folder, "12 12:00")
	require.NoError(t, err)
	require.Equal(t, map[string]string{"2026-11-10": "a", "2026-11-11": "b"}, archivedIDs(t, folder))
}

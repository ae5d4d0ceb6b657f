package counting_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
)

func TestTimelineKeepsFirstAndLastOfEachStatus(t *testing.T) {
	s := shortSettings()
	row := fold(s,
		event("ASSIGNED", 5), event("CREATED", 2), event("ASSIGNED", 3), event("DELIVERED", 9),
		event("ASSIGNED", 4), event("CREATED", 6), event("UNKNOWN", 7))
	require.Equal(t, []model.StatusTimes{
		{Status: status("UNKNOWN"), First: sec(7), Last: sec(7)},
		{Status: status("CREATED"), First: sec(2), Last: sec(6)},
		{Status: status("ASSIGNED"), First: sec(3), Last: sec(5)},
		{Status: status("DELIVERED"), First: sec(9), Last: sec(9)},
	}, row.Timeline)
}

func TestTimelineOfEveryStatus(t *testing.T) {
	s := shortSettings()
	var row *model.Row
	for status := range model.Status(s.Lifecycle.Len() - 1) {
		e := &model.Event{DeliveryID: "D", Status: status, OccurredAt: sec(float64(status))}
		row = s.Apply(row, e, counting.NewStreamTime()).Row
	}
	require.Len(t, row.Timeline, s.Lifecycle.Len()-1)
	for i, entry := range row.Timeline {
		require.Equal(t, model.StatusTimes{Status: model.Status(i), First: sec(float64(i)), Last: sec(float64(i))}, entry)
	}
}

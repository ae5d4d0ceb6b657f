package processors_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/processors"
)

// The example of docs/how-it-works/counting.md, applied event by event, has the results and the
// counts that the page gives.
func TestExampleOfTheCountingPageIsTrue(t *testing.T) {
	page, err := os.ReadFile("../docs/how-it-works/counting.md")
	require.NoError(t, err)
	settings := counting.DefaultSettings()
	replay := processors.NewReplay(settings)
	arrived := int64(0)
	rows := regexp.MustCompile(`(?m)^\| \d+ \| [A-Z] \|.*$`).FindAllString(string(page), -1)
	require.Len(t, rows, 11)
	for _, row := range rows {
		cells := strings.Split(row, " |")
		for i := range cells {
			cells[i] = strings.Trim(cells[i], " |`")
		}
		at, err := time.Parse("2 Jan 15:04 2006", cells[3]+" 2026")
		require.NoError(t, err)
		arrived = max(arrived, at.UnixNano())
		event := model.Event{DeliveryID: cells[1], OccurredAt: at.UnixNano()}
		var known bool
		event.Status, known = settings.Lifecycle.Parse(cells[2])
		require.True(t, known, row)
		event.Hash = settings.Lifecycle.HashEvent(&event)

		verdict := replay.Apply(&input.Record{Key: cells[1], Timestamp: arrived}, &input.Decoded{Event: event}, false)

		result := verdict.Result.String()
		if verdict.Reason != "" {
			result = string(verdict.Reason)
		}
		require.Equal(t, cells[4], result, row)
		live, closed := countsAsOnThePage(settings, replay)
		require.Equal(t, []string{cells[5], cells[6]}, []string{live, closed}, row)
	}
}

// countsAsOnThePage returns the live deliveries, and those within the window of closed ones.
func countsAsOnThePage(s *counting.Settings, replay *processors.Replay) (live, closed string) {
	counts, at := make([]int, s.Lifecycle.Len()), replay.StreamTime()
	for _, row := range replay.Rows() {
		if st := s.RowState(row, at); !st.Closed || st.ClosedAt >= counting.AddDuration(at.Time, -s.Lateness) {
			counts[st.Status]++
		}
	}
	lists := map[bool][]string{}
	for status, n := range counts {
		if info := s.Lifecycle.Info(model.Status(status)); n > 0 {
			lists[info.Terminal] = append(lists[info.Terminal], fmt.Sprint(info.Name, " ", n))
		}
	}
	return strings.Join(lists[false], ", "), strings.Join(lists[true], ", ")
}

// docs/reference/summaries.md shows what is sent of a delivery whose statuses and times are
// those of its timeline.
func TestSummaryOfTheManualIsSent(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/summaries.md")
	require.NoError(t, err)
	_, example, _ := strings.Cut(string(page), "```json\n")
	example, _, _ = strings.Cut(example, "```")
	settings := counting.DefaultSettings()
	replay := processors.NewReplay(settings)
	var end model.Closing
	for _, step := range []struct{ status, at string }{{"CREATED", "01:00"}, {"PICKED_UP", "01:12"}, {"DELIVERED", "01:30"}} {
		at, err := time.Parse("2006-01-02 15:04", "2026-11-30 "+step.at)
		require.NoError(t, err)
		event := model.Event{DeliveryID: "D-1", OccurredAt: at.UnixNano()}
		event.Status, _ = settings.Lifecycle.Parse(step.status)
		event.Dimensions[model.OrderID], event.Dimensions[model.Region] = "O-77", "seoul"
		replay.Apply(&input.Record{Key: "D-1", Timestamp: at.UnixNano()}, &input.Decoded{Event: event}, false)
		end = model.Closing{Status: event.Status, ClosedAt: event.OccurredAt}
	}
	require.JSONEq(t, example, string(codecs.AppendSummary(settings.Lifecycle, nil, "D-1", replay.Row("D-1"), end, settings.SummaryArrival(replay.Row("D-1"), end))))
}

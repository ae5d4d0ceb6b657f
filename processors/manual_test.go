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
		live, closed := formatTime(replay.Counts())
		require.Equal(t, []string{cells[5], cells[6]}, []string{live, closed}, row)
	}
}

// formatTime returns the counts of all deliveries as the page has them.
func formatTime(scopes []model.ScopeCounts) (live, closed string) {
	var alive, ended []string
	for _, scope := range scopes {
		for _, c := range scope.Counts {
			if c.Live != 0 {
				alive = append(alive, fmt.Sprintf("%s %d", c.Status, c.Live))
			}
			if c.Closed != 0 {
				ended = append(ended, fmt.Sprintf("%s %d", c.Status, c.Closed))
			}
		}
	}
	return strings.Join(alive, ", "), strings.Join(ended, ", ")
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

package ledger

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"deliverystat/model"
)

// Header is the record header that holds a [Ticket].
const Header = "deliverystat.rejection"

// Ticket identifies one rejected event, or those of a list that was rejected as a whole.
type Ticket struct {
	InSource  bool  // as in model.Series
	Partition int32 // in which it was rejected
	Reason    model.Reason
	Day       int64
	Series    uint64
	Number    int64
	More      int64 // how many of the preceding numbers it also stands for
}

// The stages of a ticket in text.
const (
	stageSource = "source"
	stageInput  = "input"
)

// String returns the header value, such as source/3/invalid_time/20813/9f86d081884c7d65/41. More follows a minus sign.
func (t Ticket) String() string {
	stage := stageInput
	if t.InSource {
		stage = stageSource
	}
	text := fmt.Sprintf("%s/%d/%s/%d/%x/%d", stage, t.Partition, t.Reason, t.Day, t.Series, t.Number)
	if t.More > 0 {
		text += "-" + strconv.FormatInt(t.More, 10)
	}
	return text
}

// ParseTicket reads what String returns.
func ParseTicket(text string) (t Ticket, ok bool) {
	parts := strings.SplitN(text, "/", 6)
	if len(parts) != 6 || !slices.Contains(model.Reasons(), model.Reason(parts[2])) {
		return t, false
	}
	// An invalid number does not survive the comparison below.
	partition, _ := strconv.ParseUint(parts[1], 10, 31)
	day, _ := strconv.ParseUint(parts[3], 10, 31)
	series, _ := strconv.ParseUint(parts[4], 16, 64)
	last, before, _ := strings.Cut(parts[5], "-")
	number, _ := strconv.ParseUint(last, 10, 62)
	more, _ := strconv.ParseUint(before, 10, 62)
	t = Ticket{parts[0] == stageSource, int32(partition), model.Reason(parts[2]), int64(day), series, int64(number), int64(min(more, number))}
	return t, t.String() == text
}

// Settlement returns the series in which the events of t are settled at a time, for [Book.Merge].
func (t Ticket) Settlement(at int64) model.Series {
	return model.Series{
		ID: t.Series, Reason: t.Reason, Day: t.Day, InSource: t.InSource, Partition: t.Partition, At: at,
		Settled: []model.Range{{From: t.Number - t.More, To: t.Number + 1}},
	}
}

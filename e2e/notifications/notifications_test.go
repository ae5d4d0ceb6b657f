package notifications_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
)

// Each line is a record: its key, id, kind and state, and the minutes of due_at and judged_at.
func TestEachBrokenRuleIsReported(t *testing.T) {
	const first = "D a at_risk raised 1 2"
	for _, c := range []struct {
		lines []string
		want  error
	}{
		{[]string{first, "D b stuck raised 2 2", "D a at_risk cleared 1 3", "D c overdue raised 3 3"}, nil},
		{[]string{first, "D b at_risk raised 1 3"}, notifications.ErrNoAlternation},
		{[]string{first, "D a stuck cleared 1 3"}, notifications.ErrNoAlternation},
		{[]string{first, "D b at_risk cleared 1 3"}, notifications.ErrUnpaired},
		{[]string{first, "D a at_risk cleared 2 3"}, notifications.ErrUnpaired},
		{[]string{first, "D a at_risk cleared 1 2", first}, notifications.ErrRepeatedID},
		{[]string{first, "D b stuck raised 4 3"}, notifications.ErrEarly},
		{[]string{first, "D b stuck raised 1 1"}, notifications.ErrClockWentBack},
		{[]string{first, "D b overdue raised 3 3"}, notifications.ErrBothPromises},
		{[]string{first, "E b stuck raised 3 3"}, notifications.ErrWrongKey},
	} {
		var log notifications.Log
		var err error
		for _, line := range c.lines {
			require.NoError(t, err, "before %q of %q", line, c.lines)
			f := strings.Fields(line)
			_, err = log.Add(&kafka.Record{Key: []byte(f[0]), Value: fmt.Appendf(nil,
				`{"delivery_id":"D","id":%q,"kind":%q,"state":%q,"due_at":"2026-12-17T07:0%s:00Z","judged_at":"2026-12-17T07:0%s:00Z"}`, f[1], f[2], f[3], f[4], f[5])}, 1)
		}
		require.ErrorIs(t, err, c.want, "%q", c.lines)
	}
}

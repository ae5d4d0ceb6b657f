package proposal_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
)

// No pause that ends in this month is longer than a day, so nothing shows how long the held parcels may wait.
func TestDeliveriesThatTheProposedSettingsAbandonAreAskedAbout(t *testing.T) {
	t.Parallel()
	var events []string
	add := func(id, status string, hour int) {
		at := time.Date(2026, 3, 1, hour, 0, 0, 0, time.UTC)
		events = append(events, fmt.Sprintf(`{"delivery_id":%q,"status":%q,"occurred_at":%q}`, id, status, at.Format(time.RFC3339)))
	}
	for d := range 120 {
		add(fmt.Sprint("D-", d), "DELIVERING", 6*d)
		add(fmt.Sprint("D-", d), "DELIVERED", 6*d+6)
	}
	for d := range 5 {
		add(fmt.Sprint("held-", d), "DELIVERING", 24*(10+d))
	}
	add("queued", "CREATED", 24*6)

	text := propose(t, events)

	require.Contains(t, text, "#   abandon-after: 7d\n")
	require.Equal(t, []string{"# ? Are these deliveries still waiting? They will count as ABANDONED, because they have had no event for 7 days: " +
		"1 in CREATED, for up to 24 days; 5 in DELIVERING, for up to 20 days. If so, set abandon-after: 36d."}, questionsOf(text), text)
	advised := func(s *counting.Settings) { s.AbandonAfter = 36 * 24 * time.Hour }
	require.Contains(t, countWith(t, text, events, advised), "live: CREATED 1, DELIVERING 5;")
}

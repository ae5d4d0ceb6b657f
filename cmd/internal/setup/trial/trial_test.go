package trial_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/setup/trial"
	"deliverystat/codecs"
	"deliverystat/internal/counting"
)

func TestATrialTellsAReusedIDFromAReopenedDelivery(t *testing.T) {
	for profile, want := range map[string][2]string{
		"name: p\nfinal: [FAILED]":    {"live: CREATED 1, PICKED_UP 1, DELIVERING 1; closed: none; closed over a day before the last event: DELIVERED 1", `1 delivery was reopened by a later event and counts as live \("reopened" `},
		"name: p\nfinal: [DELIVERED]": {"live: CREATED 1; closed: none; closed over a day before the last event: DELIVERED 3", "^$"},
	} {
		p, err := codecs.ParseProfile([]byte(profile))
		require.NoError(t, err)
		s := counting.DefaultSettings()
		s.Lifecycle = p.Lifecycle()
		counted := trial.New(s)
		add := func(id, name string, hour int) {
			status, _ := s.Lifecycle.Parse(name)
			counted.Add(&codecs.Event{DeliveryID: id, Status: status, OccurredAt: time.Date(2026, 3, 1, hour, 0, 0, 0, time.UTC).UnixNano()})
		}
		add("reused", "CREATED", 96)
		add("scanned", "PICKED_UP", 96)
		add("settled", "DELIVERED", 96)
		add("reopened", "DELIVERING", 1)
		for _, id := range []string{"reused", "scanned", "settled", "reopened"} {
			add(id, "DELIVERED", 0)
		}

		require.Equal(t, want[0], counted.Counts())
		require.Regexp(t, want[1], counted.Reopened())
	}
}

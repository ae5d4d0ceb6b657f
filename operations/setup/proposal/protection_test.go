package proposal_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/operations/setup/proposal"
)

// strayScans returns the events of 30 parcels that pass the statuses, four hours apart. Every tenth parcel is scanned in the
// previous status again, an hour after its last one. In template, ID, STATUS, TIME and UNIX are placeholders.
func strayScans(template string, statuses ...string) (events []string) {
	start := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	for parcel := range 30 {
		add := func(status string, hours int) {
			at := start.Add(time.Duration(7*parcel+hours) * time.Hour)
			events = append(events, strings.NewReplacer("ID", fmt.Sprint("T", 100+parcel), "STATUS", status,
				"TIME", at.Format(time.RFC3339), "UNIX", fmt.Sprint(at.UnixMilli())).Replace(template))
		}
		for i, status := range statuses {
			add(status, 4*i)
		}
		if parcel%10 == 2 {
			add(statuses[len(statuses)-2], 4*len(statuses)-3)
		}
	}
	return events
}

const scanEvent = `{"tracking_number":"ID","status":"STATUS","event_time":"TIME"}`

func proposeWithGiven(t *testing.T, events []string, given string) string {
	t.Helper()
	var sample recordList
	require.NoError(t, sample.Keep([]byte(given)))
	for _, event := range events {
		sample.Add(&samples.Record{Value: []byte(event)})
	}
	text, err := sample.Profile("a sample")
	require.NoError(t, err)
	return text
}

func TestStrayScansNeitherHideNorUndoTheLastStatus(t *testing.T) {
	text := propose(t, strayScans(scanEvent, "B1", "C4", "F2", "K9"))

	require.Contains(t, text, "{name: K9, terminal: true, successful: true}")
	require.Contains(t, text, "\n# ? In 3 deliveries, a live event closely follows the outcome")
	require.Contains(t, text, "\nprotect: {K9: 6h}\n")
	require.Contains(t, text, "live: none;")
	require.NotContains(t, text, "ABANDONED")
	require.NotContains(t, text, "do not have the status of their last record")
}

func TestNativeScansNeedTheProfileThatProtectsThem(t *testing.T) {
	var sample recordList
	for _, event := range strayScans(`{"delivery_id":"ID","status":"STATUS","occurred_at":"TIME"}`, "CREATED", "DELIVERING", "DELIVERED") {
		sample.Add(&samples.Record{Value: []byte(event)})
	}
	p, err := proposal.Propose(sample.source("scans"), nil)
	require.NoError(t, err)

	require.False(t, p.Native)
	require.Contains(t, p.Assumed, "protected against stray scans: DELIVERED")
	require.Contains(t, strings.Join(p.Questions, "\n"), "In 3 deliveries, a live event closely follows the outcome. Is that a stray scan?")
}

func TestACorrectionInADatabaseIsNoStrayScan(t *testing.T) {
	const payload = `{"delivery_id":"ID","status":"STATUS","occurred_at":"TIME"}`
	for name, c := range map[string]struct {
		template string
		record   samples.Record
	}{
		"change stream":   {template: `{"op":"u","source":{"ts_ms":UNIX},"after":` + payload + `}`},
		"outbox row":      {template: `{"aggregateid":"ID","payload":` + payload + `}`},
		"outbox topic":    {payload, samples.Record{Topic: "outbox.event.delivery"}},
		"router's header": {payload, samples.Record{Headers: []input.Header{{Key: "id", Value: []byte("7")}}}},
	} {
		var sample recordList
		for _, event := range strayScans(c.template, "CREATED", "DELIVERING", "DELIVERED") {
			c.record.Value = []byte(event)
			sample.Add(&c.record)
		}
		text, err := sample.Profile(name)
		require.NoError(t, err)

		require.NotContains(t, text, "\nprotect:", name)
		require.Contains(t, text, "# ? In 3 deliveries, a live event within 6 hours undid the outcome", name)
	}
}

func TestTheAnswerAboutStrayScansIsKept(t *testing.T) {
	events := strayScans(scanEvent, "accepted", "in_transit", "delivered")
	first := propose(t, events)
	require.Contains(t, first, "\nprotect: {DELIVERED: 6h}\n")

	for _, answer := range []string{"protect:\n  DELIVERED: 2h", "final: [DELIVERED]", "failed_attempts: []", ""} {
		again := proposeWithGiven(t, events, strings.Replace(first, "\nprotect: {DELIVERED: 6h}", "\n"+answer, 1))

		require.Contains(t, again, "\n"+answer)
		require.NotContains(t, again, "\nprotect: {DELIVERED: 6h}", answer)
	}
}

package trial_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/operations/setup/trial"
)

func TestEasyPostsOutcomes(t *testing.T) {
	for name, c := range map[string]struct{ scans, want string }{
		"a stray scan":         {"in_transit 0, delivered 10, in_transit 11", "live: none; closed: DELIVERED 1"},
		"a false delivery":     {"in_transit 0, delivered 10, in_transit 32", "live: IN_TRANSIT 1; closed: none"},
		"then the real one":    {"in_transit 0, delivered 10, in_transit 32, delivered 90", "live: none; closed: DELIVERED 1"},
		"back at the sender":   {"in_transit 0, return_to_sender 10, delivered 20", "live: none; closed: RETURN_TO_SENDER 1"},
		"days on the way back": {"return_to_sender 0, in_transit 40, delivered 90", "live: none; closed: none; closed over a day before the last event: RETURN_TO_SENDER 1"},
	} {
		p, _ := input.BuiltinProfile("easypost-v2")
		decoder, err := p.NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		counted := trial.New(trial.SettingsOf(p))
		for scan := range strings.SplitSeq(c.scans, ",") {
			var status string
			var hour int
			_, err := fmt.Sscan(scan, &status, &hour)
			require.NoError(t, err)
			at := time.Date(2026, 3, 1, hour, 0, 0, 0, time.UTC).Format(time.RFC3339)
			var out input.Decoded
			decoder.ForSamples().Decode(&input.Record{Value: fmt.Appendf(nil, `{"id":"evt_%d","description":"tracker.updated",`+
				`"result":{"id":"trk_1","status":%q,"updated_at":%q,"tracking_details":[{"datetime":%[3]q}]}}`, hour, status, at)}, &out)
			require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
			counted.Add(&out.Event)
		}

		require.Equal(t, c.want, counted.Counts(), name)
	}
}

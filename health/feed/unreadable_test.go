package feed_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/health/feed"
	"deliverystat/model"
)

// closings calls each for 40 events of one hour, whose closed_at and promised_by have no zone. settings are those of the profile.
func closings(t *testing.T, status, settings string, each func(d *input.Decoded, at int64)) {
	t.Helper()
	profile, err := input.ParseProfile([]byte("name: p\nevent: {closed_at: done" + settings + "}"))
	require.NoError(t, err)
	decoder, err := profile.NewSourceDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	for minute := range 40 {
		at := time.Date(2026, 12, 1, 10, minute, 0, 0, time.UTC)
		value := fmt.Appendf(nil, `{"delivery_id":"a","status":%q,"occurred_at":%q,"promised_by":"soon; closed_at \"x\"","done":"2026-12-01 09:00"}`,
			status, at.Format(time.RFC3339))
		var d input.Decoded
		decoder.Decode(&input.Record{Key: "a", Value: value}, &d)
		require.Equal(t, input.IsEvent, d.Outcome, d.Detail)
		each(&d, at.UnixMilli())
	}
}

func TestUnreadableClosingTimesAreAnIncidentUntilAReadingRepairsThem(t *testing.T) {
	counts := newTable()
	closings(t, "DELIVERED", "", counts.add)
	incidents := counts.commit().Fields
	require.Len(t, incidents, 2)
	require.Equal(t, "is not a timestamp", incidents[0].Problem)
	in := incidents[1]
	require.Equal(t, []any{feed.Unreadable, "closed_at", int64(40)}, []any{in.Cause, in.Field, in.Count})
	require.Equal(t, `has no time zone: set one in a profile (--profile), as in "zone: Asia/Seoul"`, in.Problem)

	repair := func(status, settings string) (model.Activity, bool) {
		review := feed.Review{Incident: in, Lifecycle: model.BuiltinLifecycle()}
		closings(t, status, settings, review.Add)
		return review.Repair(onePercent)
	}
	_, repaired := repair("DELIVERED", "")
	require.False(t, repaired, "the profile is still wrong")
	_, repaired = repair("PICKED_UP", ", zone: UTC")
	require.False(t, repaired, "the topic has lost the closings")
	activity, repaired := repair("DELIVERED", ", zone: UTC")
	require.True(t, repaired)

	counts.recorder.Add(new(feed.Of(&activity)))
	counts.recorder = feed.NewRecorder(*counts.commit(), none)
	require.Equal(t, incidents[:1], counts.commit().Fields)
}

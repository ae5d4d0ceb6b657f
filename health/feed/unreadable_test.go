package feed_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/health/feed"
)

// closings calls each for 40 events of one hour, whose closed_at and promised_by have no zone. settings are those of the profile.
func closings(t *testing.T, status, settings string, each func(d *codecs.Decoded, at int64)) {
	t.Helper()
	profile, err := codecs.ParseProfile([]byte("name: p\nevent: {closed_at: done" + settings + "}"))
	require.NoError(t, err)
	decoder, err := profile.NewSourceDecoder(codecs.FormatAuto, codecs.BuiltinLifecycle())
	require.NoError(t, err)
	for minute := range 40 {
		at := time.Date(2026, 12, 1, 10, minute, 0, 0, time.UTC)
		value := fmt.Appendf(nil, `{"delivery_id":"a","status":%q,"occurred_at":%q,"promised_by":"soon; closed_at \"x\"","done":"2026-12-01 09:00"}`,
			status, at.Format(time.RFC3339))
		var d codecs.Decoded
		decoder.Decode(&codecs.Record{Key: "a", Value: value}, &d)
		require.Equal(t, codecs.IsEvent, d.Outcome, d.Detail)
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

	repair := func(status, settings string) (codecs.Activity, bool) {
		review := feed.Review{Incident: in, Lifecycle: codecs.BuiltinLifecycle()}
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

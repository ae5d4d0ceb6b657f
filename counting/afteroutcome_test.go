package counting_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
)

// A removal only borrows a terminal status, so it is no outcome.
func TestARemovalOverrulesNoUnlistedStatus(t *testing.T) {
	s := defaultSettings()
	corrected := func(kind string) *model.Row {
		correction := func(e *model.Event) { e.Correction = &model.Correction{Kind: kind, AsOf: time.Unix(0, e.OccurredAt)} }
		unlisted := func(e *model.Event) { e.Status, e.RawStatus = model.Unknown, "AT_CUSTOMS" }
		return fold(s, event("CREATED", 0), event("CANCELLED", 10, correction), event("CREATED", 20, unlisted))
	}

	require.Equal(t, status("CANCELLED"), corrected(model.CorrectionClose).Latest.Status)
	require.Equal(t, "AT_CUSTOMS", corrected(model.CorrectionRemove).RawStatus)
}

func TestASecondReturnInheritsWhatTheFirstHasInherited(t *testing.T) {
	const day = 24 * 3600

	row := fold(defaultSettings(), event("DELIVERED", 0, region("north")), event("RETURNED", 2*day), event("RETURNING", 4*day))

	require.Equal(t, sec(4*day), row.OpenedAt())
	require.Equal(t, "north", row.Dimensions[model.Region].Value)
}

func TestAClosingAtTheLimitStartsAtMostThirtyDaysLater(t *testing.T) {
	d := input.Decoded{Event: *event("CANCELLED", 720)}
	d.Event.StartsAt = d.Event.OccurredAt + int64(model.MaxStartAhead)

	require.Equal(t, counting.Applied, defaultSettings().ValidateEvent(&d, sec(0), false).Result)

	require.Equal(t, []int64{sec(600), sec(600 + 30*24*3600)}, []int64{d.Event.OccurredAt, d.Event.StartsAt})
}

package counting_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestAClosingByHandHasNoDelayUnlessItStatesItsTime(t *testing.T) {
	s := eternalSettings()
	promised, closing := event("CREATED", 0), event("DELIVERED", 5000)
	promised.PromisedBy, closing.Correction = sec(1800), &model.Correction{Kind: model.CorrectionClose}
	punctuality := func(events ...*model.Event) model.Punctuality {
		row := fold(s, events...)
		return s.Arrival(row).Punctuality(row.Schedule.Times().FirstPromisedBy)
	}
	require.Equal(t, model.NotJudged, punctuality(promised, closing))
	require.Equal(t, model.OnTime, punctuality(promised, closing, event("DELIVERED", 1800)), "the real event arrives after all")
	require.Equal(t, model.NotJudged, punctuality(promised, event("CANCELLED", 10)))
	closing.Correction.ClosedAt = time.Unix(0, sec(1801))
	require.Equal(t, model.Late, punctuality(promised, closing))
}

package model_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestAThresholdIsUnreachableWithItsDaysOff(t *testing.T) {
	const day = 24 * time.Hour
	lifecycle, wednesday := model.BuiltinLifecycle(), time.Date(2027, time.January, 6, 12, 0, 0, 0, time.UTC)
	weekdays := model.NewCalendar(time.UTC, func(date time.Time) bool { return date.Weekday() != time.Saturday && date.Weekday() != time.Sunday })
	inRegion := func(value string) []model.ValueCalendar {
		return []model.ValueCalendar{{Where: &model.DimensionValue{Dimension: model.Region, Value: value}, Calendar: weekdays}}
	}
	for name, c := range map[string]struct {
		after, abandonAfter time.Duration
		calendars           []model.ValueCalendar
		want                []string
	}{
		"below":                          {7*day - time.Second, 7 * day, nil, nil},
		"equal":                          {7 * day, 7 * day, nil, []string{"CREATED"}},
		"no abandonment":                 {70 * day, 0, nil, nil},
		"four working days":              {4 * day, 7 * day, inRegion("DE"), nil},
		"five working days":              {5 * day, 7 * day, inRegion("DE"), []string{"CREATED"}},
		"a weekend that is days away":    {day, 3 * day, []model.ValueCalendar{{Calendar: weekdays}}, []string{"CREATED"}},
		"the calendar of another region": {5 * day, 7 * day, inRegion("KR"), nil},
	} {
		limits := &model.Limits{
			Where:     []model.ValueLimit{{Status: lifecycle.First(), Dimension: model.Region, Value: "de", After: c.after}},
			Calendars: c.calendars,
		}
		require.Equal(t, c.want, limits.Unreachable(limits, lifecycle, c.abandonAfter, wednesday), name)
	}
}

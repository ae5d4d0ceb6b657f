package report

import (
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/model"
	"deliverystat/operations/report"
)

// PeriodFlags select the period of a report.
type PeriodFlags struct {
	Month string `help:"The month, in --time-zone (default: last month)." placeholder:"2026-12" argsonly:""`
	Since string `help:"In place of --month: the first day such as 2026-12-01, a time in RFC 3339, or a duration ago such as 7d." placeholder:"DAY|TIME" argsonly:""`
	Until string `help:"With --since: the last day, which is included, or the time at which the period ends (default: now)." placeholder:"DAY|TIME" argsonly:""`
}

// period returns the period of the flags. It is valid only if no problem was added.
func (f *PeriodFlags) period(now time.Time, zone *time.Location, problems *config.Problems) report.Period {
	switch {
	case f.Month != "" && f.Since+f.Until != "":
		problems.Add("month", "want either this flag, or --since and --until")
	case f.Month != "":
		return f.month(now, zone, problems)
	case f.Since != "":
		return f.between(now, zone, problems)
	case f.Until != "":
		problems.Add("until", "needs --since")
	}
	return report.LastMonth(now, zone)
}

func (f *PeriodFlags) month(now time.Time, zone *time.Location, problems *config.Problems) report.Period {
	date, err := time.Parse("2006-01", f.Month)
	period := report.Month(date, zone)
	switch {
	case err != nil:
		problems.Add("month", "want a month such as 2026-12, got %q", f.Month)
	case period.From.After(now):
		problems.Add("month", "%s has not begun", f.Month)
	}
	return period
}

func (f *PeriodFlags) between(now time.Time, zone *time.Location, problems *config.Problems) report.Period {
	// bound returns a time, or the midnight that is some days after a date.
	bound := func(flag, text string, days int) (at time.Time, valid bool) {
		if date, err := time.Parse(time.DateOnly, text); err == nil {
			return model.StartOfDay(date.AddDate(0, 0, days), zone), true
		}
		at, err := command.TimeOrAgo(text, now)
		if err != nil {
			problems.Add(flag, "want a day such as 2026-12-01, a time in RFC 3339 or a duration such as 7d, got %q", text)
		}
		return at.In(zone), err == nil
	}
	from, validFrom := bound("since", f.Since, 0)
	to, validTo := now.In(zone), true
	if f.Until != "" {
		to, validTo = bound("until", f.Until, 1)
	}
	switch {
	case !validFrom || !validTo:
	case !from.Before(now):
		problems.Add("since", "want a time in the past, got %q", f.Since)
	case !from.Before(to):
		problems.Add("until", "want a time after --since")
	}
	return report.Period{From: from, To: to}
}

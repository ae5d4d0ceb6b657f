package desk

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// WorkingDaysRule is the name of the rule that sets calendars, and the key of its record.
const WorkingDaysRule = "working-days"

// Bounds of the working days record, far above normal use.
const (
	maxCalendars = 100
	maxHolidays  = 1000 // of one calendar
)

// WorkingDays holds all calendars. They are one record, so that they change atomically.
type WorkingDays struct {
	Version   int64      `json:"version"`   // 0: nothing was ever set
	Calendars []Calendar `json:"calendars"` // in the order in which they were set
	Changes   []Calendar `json:"changes"`   // recent changes, newest first
}

// Calendar says on which days the stuck and silence thresholds run. One with Where takes precedence
// over the one without. Among several with Where, one without days off wins, so that an exempt service
// stays exempt when the holidays of a region change; otherwise the last one set.
type Calendar struct {
	Where    map[string]string `json:"where"`    // the value of one dimension; empty: all deliveries
	Days     []string          `json:"days"`     // Mon to Sun, in that order
	Zone     string            `json:"zone"`     // an IANA time zone; may be empty without days off
	Holidays []string          `json:"holidays"` // YYYY-MM-DD, ascending
	By       string            `json:"changed_by"`
	At       time.Time         `json:"changed_at"`
	Removed  bool              `json:"removed,omitempty"` // in Changes: a removal

	// clock is built on first use, because that takes milliseconds, and reading the topic passes many
	// states that are never used. It is nil without days off.
	clock func() *model.Calendar
}

func (c *Calendar) hasDaysOff() bool { return len(c.Days) < len(weekdays()) || len(c.Holidays) > 0 }

func (c *Calendar) sameTarget(other Calendar) bool {
	return maps.EqualFunc(c.Where, other.Where, strings.EqualFold)
}

func (c *Calendar) sameDays(other Calendar) bool {
	return c.Zone == other.Zone && slices.Equal(c.Days, other.Days) && slices.Equal(c.Holidays, other.Holidays)
}

// prepare validates a stored calendar, and sets its clock.
func (c *Calendar) prepare() error {
	var working [7]bool
	for _, day := range c.Days {
		i := slices.Index(weekdays(), day)
		if i < 0 || working[(i+1)%7] {
			return fmt.Errorf("invalid or repeated day %q", clip(day))
		}
		working[(i+1)%7] = true // time.Weekday starts on Sunday
	}
	if len(c.Days) == 0 {
		return errors.New("no working days")
	}
	holidays := make(map[int64]bool, len(c.Holidays))
	for _, text := range c.Holidays {
		date, err := time.Parse(time.DateOnly, text)
		if err != nil {
			return fmt.Errorf("invalid holiday %q", clip(text))
		}
		holidays[date.Unix()] = true
	}
	if !c.hasDaysOff() {
		return nil
	}
	zone := timeparse.Zone(c.Zone)
	if zone == nil {
		return fmt.Errorf("unknown time zone %q", clip(c.Zone))
	}
	c.clock = sync.OnceValue(func() *model.Calendar {
		return model.NewCalendar(zone, func(date time.Time) bool { return working[date.Weekday()] && !holidays[date.Unix()] })
	})
	return nil
}

// setWorkingDays applies the working days record. A tombstone reads as no calendars, with version 0.
func (s *State) setWorkingDays(value []byte) error {
	var next WorkingDays
	if value != nil {
		if err := json.Unmarshal(value, &next); err != nil {
			return err
		}
	}
	if next.Version < 0 {
		return fmt.Errorf("invalid version %d", next.Version)
	}
	for i := range next.Calendars {
		c := &next.Calendars[i]
		if known := slices.IndexFunc(s.WorkingDays.Calendars, c.sameDays); known >= 0 {
			c.clock = s.WorkingDays.Calendars[known].clock
		} else if err := c.prepare(); err != nil {
			return err
		}
	}
	s.WorkingDays = next
	return nil
}

// SetCalendar returns the record that sets a calendar, or removes it if it is marked Removed; no record
// if there is nothing to remove. c must come from [Terms]. If it has no zone, or nil holidays, it keeps
// those of the calendar that it replaces. The error is a *Refusal.
func (s *State) SetCalendar(c Calendar, by string, now time.Time) ([]Record, error) {
	c.By, c.At = by, now.UTC().Truncate(time.Second)
	next := WorkingDays{Version: s.WorkingDays.Version + 1, Calendars: append([]Calendar{}, s.WorkingDays.Calendars...)}
	previous := Calendar{Holidays: []string{}}
	i := slices.IndexFunc(next.Calendars, c.sameTarget)
	if i >= 0 {
		previous = next.Calendars[i]
		next.Calendars = slices.Delete(next.Calendars, i, i+1)
	}
	c.Zone = cmp.Or(c.Zone, previous.Zone)
	if c.Holidays == nil {
		c.Holidays = previous.Holidays
	}
	switch {
	case c.Removed && i < 0:
		return nil, nil
	case c.Removed:
		c.Days = previous.Days
	case c.Zone == "" && c.hasDaysOff():
		return nil, reject("zone", "days off need a time zone, such as Asia/Seoul")
	case len(next.Calendars) >= maxCalendars:
		return nil, reject("days", "%d calendars are already set, which is the maximum: remove unused ones", maxCalendars)
	default:
		next.Calendars = append(next.Calendars, c)
	}
	next.Changes = append([]Calendar{c}, s.WorkingDays.Changes...)
	value, fits := encodeBounded(&next, &next.Changes)
	if !fits {
		return nil, reject("holidays", "the calendars exceed %d bytes in total: remove past holidays", maxBytes)
	}
	return []Record{{Key: WorkingDaysRule, Value: value}}, nil
}

// CheckUnchanged returns an *OutdatedError unless the calendar that c would replace is the same as in that version.
func (w *WorkingDays) CheckUnchanged(c Calendar, version int64) error {
	since := w.Version - version // each version has one entry in Changes
	if since < 0 || since > int64(len(w.Changes)) || slices.ContainsFunc(w.Changes[:since], c.sameTarget) {
		return &OutdatedError{version}
	}
	return nil
}

// inForce returns the calendars in the form that views use, in ascending precedence. It skips dimensions
// that this replica does not know.
func (w *WorkingDays) inForce() []model.ValueCalendar {
	var general, specific, exempt []model.ValueCalendar
	for _, c := range w.Calendars {
		var clock *model.Calendar
		list := &exempt
		if c.clock != nil {
			clock, list = c.clock(), &specific
		}
		if len(c.Where) == 0 {
			general = append(general, model.ValueCalendar{Calendar: clock})
		}
		for name, value := range c.Where {
			if dimension, ok := model.ParseDimension(name); ok {
				*list = append(*list, model.ValueCalendar{Where: &model.DimensionValue{Dimension: dimension, Value: value}, Calendar: clock})
			}
		}
	}
	return slices.Concat(general, specific, exempt)
}

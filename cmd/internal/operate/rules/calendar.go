package rules

import (
	"fmt"
	"os"
	"strings"

	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/samples"
	"deliverystat/desk"
)

// calendarOptions are the flags of rules set working-days.
type calendarOptions struct {
	Zone         string   `help:"Time zone of the working days, such as Asia/Seoul (default: unchanged)." placeholder:"ZONE"`
	Holidays     []string `help:"Dates that are not working days, such as 2026-12-25,2027-02-06..2027-02-09, or none. They replace the previous ones (default: unchanged)." placeholder:"DATE"`
	HolidaysFile string   `help:"File with one holiday on each line, optionally with its name." placeholder:"PATH"`

	samples.EncodingFlag

	holidays []string // of both flags; nil: unchanged
}

func (o *calendarOptions) check(rule string, problems *config.Problems) {
	if rule != desk.WorkingDaysRule {
		if o.Zone != "" || len(o.Holidays) > 0 || o.HolidaysFile != "" {
			problems.AddLine("--zone, --holidays and --holidays-file apply only to working-days")
		}
		return
	}
	o.holidays = append(o.holidays, o.Holidays...)
	if err := o.Encoding.Check(); err != nil {
		problems.AddError("encoding", err)
	} else if o.HolidaysFile != "" {
		lines, err := readHolidays(o.HolidaysFile, o.Encoding)
		problems.AddError("holidays-file", err)
		o.holidays = append(o.holidays, lines...)
	}
}

// readHolidays returns the lines of a file, without the header row of a spreadsheet.
func readHolidays(path string, encoding samples.Encoding) ([]string, error) {
	const maxBytes, digits = 1 << 20, "0123456789０１２３４５６７８９"
	file, err := os.Open(path) //nolint:gosec // the user names the file
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // only read from
	text, err := samples.ReadText(file, encoding, maxBytes+1)
	switch {
	case err != nil:
		return nil, fmt.Errorf("reading %s: %w", path, err)
	case len(text) > maxBytes:
		return nil, fmt.Errorf("%s is not a list of dates: save it as UTF-8 text with one date on each line", path)
	case !strings.ContainsAny(string(text), digits):
		return nil, fmt.Errorf("%s has no dates: to remove all holidays, pass --holidays=none", path)
	}
	lines := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
	for !strings.ContainsAny(lines[0], digits) {
		lines = lines[1:]
	}
	return lines, nil
}

func (o *changeOptions) calendarChange(c desk.Calendar, terms *desk.Terms) ruleChange {
	change := ruleChange{decide: func(s *desk.State) ([]desk.Record, error) { return s.SetCalendar(c, o.By, terms.Now) }}
	if !c.Removed {
		change.where = c.Where
	}
	return change
}

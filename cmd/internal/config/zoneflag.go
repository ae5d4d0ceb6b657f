package config

import (
	"cmp"
	"time"

	"deliverystat/internal/timeparse"
)

// ZoneFlag lets a command print times and judge the sources as the replicas do, whatever the zone of the machine is.
type ZoneFlag struct {
	TimeZone string `help:"As for serve: the time zone of dates, of printed times, and of the hours when a source usually has events." default:"UTC" placeholder:"ZONE"`
}

// CheckZone adds the problem of the flag, if it has one.
func (f *ZoneFlag) CheckZone(problems *Problems) { CheckTimeZone(f.TimeZone, problems) }

// Zone returns the zone of a flag that has been checked.
func (f *ZoneFlag) Zone() *time.Location { return cmp.Or(timeparse.Zone(f.TimeZone), time.UTC) }

// Zone returns the zone of the times in a text report. A command without the flag --time-zone takes that setting from
// the environment or the configuration file too, so that the reports of a deployment agree.
func (p *Parsed) Zone() *time.Location {
	name, hasFlag := p.Effective()[zoneSetting]
	if !hasFlag {
		name = p.configuredZone
	}
	return cmp.Or(timeparse.Zone(name), time.UTC)
}

const zoneSetting = "time-zone"

// configuredZone returns the setting time-zone of the environment or the configuration file, or "".
func (p *parse) configuredZone() string {
	if name := p.env[variable(zoneSetting)]; name != "" || p.file == nil {
		return name
	}
	return p.file.values[zoneSetting]
}

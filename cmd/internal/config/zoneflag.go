package config

import (
	"cmp"
	"time"

	"deliverystat/model"
)

// ZoneFlag lets a command judge the sources as the replicas do, whatever the zone of the machine is.
type ZoneFlag struct {
	TimeZone string `help:"As for serve: the time zone in which deliverystat learns the hours when a source usually has events." default:"UTC" placeholder:"ZONE"`
}

// CheckZone adds the problem of the flag, if it has one.
func (f *ZoneFlag) CheckZone(problems *Problems) { CheckTimeZone(f.TimeZone, problems) }

// Zone returns the zone of a flag that has been checked.
func (f *ZoneFlag) Zone() *time.Location { return cmp.Or(model.Zone(f.TimeZone), time.UTC) }

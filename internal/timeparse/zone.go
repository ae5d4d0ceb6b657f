package timeparse

import (
	"archive/zip"
	"bytes"
	_ "embed" // for the time zone database
	"io/fs"
	"strings"
	"sync"
	"time"
)

// zoneinfo is the IANA time zone database, which is in the public domain; `make zones` refreshes it. The
// host's database is never used, because all replicas must convert a local time identically. It applies
// to existing tables too, because an outdated rule reads the producers' local times wrongly.
//
//go:embed zoneinfo/iana.zip
var zoneinfo []byte

// ZoneDatabase is the release of the embedded time zone database.
const ZoneDatabase = "2026f"

// zones caches loaded zones. Events can name any zone, as in "[Asia/Seoul]".
var zones sync.Map //nolint:gochecknoglobals // a cache of constant data

var zoneArchive = sync.OnceValue(func() *zip.Reader { //nolint:gochecknoglobals // a constant of the program
	archive, err := zip.NewReader(bytes.NewReader(zoneinfo), int64(len(zoneinfo)))
	if err != nil { // the archive is embedded
		panic(err)
	}
	return archive
})

// Zone returns the zone that has a name such as Asia/Seoul, nil if there is none.
func Zone(name string) *time.Location {
	if known, ok := zones.Load(name); ok {
		return known.(*time.Location)
	}
	data, err := fs.ReadFile(zoneArchive(), name)
	if err != nil {
		return nil
	}
	location, err := time.LoadLocationFromTZData(name, data)
	if err != nil {
		return nil // name is a directory
	}
	zones.Store(name, location)
	return location
}

// zoneNames maps the name of each zone, in upper case, to its name in the database.
var zoneNames = sync.OnceValue(func() map[string]string { //nolint:gochecknoglobals // a constant of the program
	names := map[string]string{}
	for _, file := range zoneArchive().File {
		names[strings.ToUpper(file.Name)] = file.Name
	}
	return names
})

// zoneInAnyCase is Zone for a name such as EUROPE/LISBON, as Oracle prints it.
func zoneInAnyCase(name string) *time.Location {
	if name, ok := zoneNames()[strings.ToUpper(name)]; ok {
		return Zone(name)
	}
	return nil
}

// instant converts a local time, in seconds as if it were UTC, to Unix time.
//
// At a transition, the earlier offset applies, as in java.time and Python: a repeated hour means
// its first occurrence, and 02:30 in a skipped hour is half an hour after the transition.
func instant(wall int64, in *time.Location) int64 {
	const day = 24 * 60 * 60
	before, after := offsetAt(wall-day, in), offsetAt(wall+day, in)
	if before == after || offsetAt(wall-before, in) == before || offsetAt(wall-after, in) != after {
		return wall - before
	}
	return wall - after
}

// isZoneOffset reports whether a zone has had this offset, in seconds, since 2015.
func isZoneOffset(seconds int64) bool {
	const minute, hour = 60, 60 * 60
	if seconds%hour == 0 {
		return seconds >= -12*hour && seconds <= 14*hour
	}
	switch seconds/hour*100 + seconds%hour/minute {
	case -930, -430, -330, -230, 330, 430, 530, 545, 630, 830, 845, 930, 1030, 1130, 1245, 1345:
		return seconds%minute == 0
	}
	return false
}

func offsetAt(unix int64, in *time.Location) int64 {
	_, offset := time.Unix(unix, 0).In(in).Zone()
	return int64(offset)
}

// abbreviated returns the offset of an abbreviation such as KST: that of the zone in, if the zone
// uses it around the time wall, or else its only recent meaning. CST, CDT, IST and PST are
// ambiguous, as are some that Java prints for zones without an abbreviation in the database: AST in
// Riyadh, EET in Amman, GST in Dubai, BST in Bougainville, WAT in Windhoek.
func abbreviated(name string, wall int64, in *time.Location) (seconds int64, ok bool) {
	if in != nil {
		// A producer with older rules still prints what a zone has given up since 2026, such as PST in Vancouver.
		const day, january2026, july2026 = 24 * 60 * 60, 1768435200, 1784073600
		earlier := wall - 200*day
		for _, at := range []int64{earlier, wall - day, wall + day, wall + 200*day, min(earlier, january2026), min(earlier, july2026)} {
			if known, offset := time.Unix(at, 0).In(in).Zone(); known == name {
				return int64(offset), true
			}
		}
		own, offset := time.Unix(instant(wall, in), 0).In(in).Zone()
		const hour = 60 * 60
		if strings.HasPrefix(own, "+") && ((name == "AST" || name == "EET") && offset == 3*hour || name == "GST" && offset == 4*hour || name == "BST" && offset == 11*hour) {
			return int64(offset), true
		}
	}
	minutes, ok := abbreviations[name]
	return minutes * 60, ok
}

// abbreviations has the offsets of the unambiguous ones in minutes, with one line for each offset.
var abbreviations = map[string]int64{ //nolint:gochecknoglobals // a fixed table
	"UTC": 0, "GMT": 0, "UT": 0, "WET": 0,
	"CET": 1 * 60, "WEST": 1 * 60,
	"CAT": 2 * 60, "CEST": 2 * 60, "SAST": 2 * 60,
	"EAT": 3 * 60, "EEST": 3 * 60, "IDT": 3 * 60, "MSK": 3 * 60, "TRT": 3 * 60,
	"AZT": 4 * 60, "GET": 4 * 60,
	"PKT": 5 * 60, "UZT": 5 * 60,
	"NPT": 5*60 + 45,
	"BDT": 6 * 60,
	"WIB": 7 * 60, "ICT": 7 * 60,
	"AWST": 8 * 60, "HKT": 8 * 60, "MYT": 8 * 60, "PHT": 8 * 60, "SGT": 8 * 60, "WITA": 8 * 60,
	"JST": 9 * 60, "KST": 9 * 60, "WIT": 9 * 60,
	"ACST": 9*60 + 30,
	"AEST": 10 * 60, "ChST": 10 * 60,
	"ACDT": 10*60 + 30,
	"AEDT": 11 * 60,
	"NZST": 12 * 60,
	"NZDT": 13 * 60,
	"NDT":  -(2*60 + 30),
	"ADT":  -3 * 60, "ART": -3 * 60, "BRT": -3 * 60, "UYT": -3 * 60,
	"NST": -(3*60 + 30),
	"BOT": -4 * 60, "EDT": -4 * 60,
	"COT": -5 * 60, "EST": -5 * 60, "PET": -5 * 60,
	"MDT": -6 * 60,
	"MST": -7 * 60, "PDT": -7 * 60,
	"AKDT": -8 * 60,
	"AKST": -9 * 60, "HDT": -9 * 60,
	"HST": -10 * 60,
	"SST": -11 * 60,
}

package timeparse

import (
	"archive/zip"
	"bytes"
	_ "embed" // for the time zone database
	"io"
	"sync"
	"time"
)

// zoneinfo is the IANA time zone database, release 2025c, as the Go distribution has
// it (lib/time/zoneinfo.zip). A wall time means the same instant on every replica only
// if all of them read the same database, so this copy is used and never the machine's.
// Its release is a part of semantics versions 2 and 3: a later one comes with a later version.
//
//go:embed zoneinfo/2025c.zip
var zoneinfo []byte

// ZoneDatabase is the release of the time zone database that names of zones are
// looked up in.
const ZoneDatabase = "2025c"

// zones are the named zones that were asked for. A profile names one; the text of an
// event may name any, as "[Asia/Seoul]" does.
var zones sync.Map //nolint:gochecknoglobals // it keeps what is a constant of the program

// zoneArchive opens the database once.
var zoneArchive = sync.OnceValue(func() *zip.Reader { //nolint:gochecknoglobals // a constant of the program
	archive, err := zip.NewReader(bytes.NewReader(zoneinfo), int64(len(zoneinfo)))
	if err != nil { // it is a part of the program
		panic(err)
	}
	return archive
})

// Zone returns the zone that has a name such as Asia/Seoul, nil if there is none.
func Zone(name string) *time.Location {
	if known, ok := zones.Load(name); ok {
		return known.(*time.Location)
	}
	file, err := zoneArchive().Open(name)
	if err != nil {
		return nil
	}
	defer func() { _ = file.Close() }() // only read from
	data, err := io.ReadAll(file)
	if err != nil {
		return nil
	}
	location, err := time.LoadLocationFromTZData(name, data)
	if err != nil {
		return nil // it is a folder
	}
	zones.Store(name, location)
	return location
}

// instant returns the Unix time at which the clocks of a zone showed wall, which is
// given in seconds as if they showed UTC.
//
// Where clocks are changed, the offset from before the change counts. So of the hour
// that comes twice the first one is meant, and 02:30 of an hour that never comes is
// half an hour after the change. java.time and Python's datetime read both the same way.
func instant(wall int64, in *time.Location) int64 {
	const day = 24 * 60 * 60
	before, after := offsetAt(wall-day, in), offsetAt(wall+day, in)
	if before == after || offsetAt(wall-before, in) == before || offsetAt(wall-after, in) != after {
		return wall - before
	}
	return wall - after
}

func offsetAt(unix int64, in *time.Location) int64 {
	_, offset := time.Unix(unix, 0).In(in).Zone()
	return int64(offset)
}

// abbreviated returns the offset that an abbreviation such as KST stands for: that of
// the zone in, if its clocks go by it around the time wall, else the only one that any
// zone has had by that name in recent years. CST, CDT, IST and PST mean several, and so do
// some that Java prints for zones which have no letters in the database: AST in Riyadh, EET in
// Amman, GST in Dubai, BST in Bougainville, WAT in Windhoek.
func abbreviated(name string, wall int64, in *time.Location) (seconds int64, ok bool) {
	if in != nil {
		for _, at := range []int64{wall - 200*24*60*60, wall - 24*60*60, wall + 24*60*60, wall + 200*24*60*60} {
			if known, offset := time.Unix(at, 0).In(in).Zone(); known == name {
				return int64(offset), true
			}
		}
		own, offset := time.Unix(instant(wall, in), 0).In(in).Zone()
		const hour = 60 * 60
		if own[0] == '+' && ((name == "AST" || name == "EET") && offset == 3*hour || name == "GST" && offset == 4*hour || name == "BST" && offset == 11*hour) {
			return int64(offset), true
		}
	}
	minutes := int64(0)
	switch name {
	case "UTC", "GMT", "UT", "WET":
	case "CET", "WEST":
		minutes = 1 * 60
	case "CAT", "CEST", "SAST":
		minutes = 2 * 60
	case "EAT", "EEST", "IDT", "MSK", "TRT":
		minutes = 3 * 60
	case "AZT", "GET":
		minutes = 4 * 60
	case "PKT", "UZT":
		minutes = 5 * 60
	case "NPT":
		minutes = 5*60 + 45
	case "BDT":
		minutes = 6 * 60
	case "WIB", "ICT":
		minutes = 7 * 60
	case "AWST", "HKT", "MYT", "PHT", "SGT", "WITA":
		minutes = 8 * 60
	case "JST", "KST", "WIT":
		minutes = 9 * 60
	case "ACST":
		minutes = 9*60 + 30
	case "AEST", "ChST":
		minutes = 10 * 60
	case "ACDT":
		minutes = 10*60 + 30
	case "AEDT":
		minutes = 11 * 60
	case "NZST":
		minutes = 12 * 60
	case "NZDT":
		minutes = 13 * 60
	case "NDT":
		minutes = -(2*60 + 30)
	case "ADT", "ART", "BRT", "UYT":
		minutes = -3 * 60
	case "NST":
		minutes = -(3*60 + 30)
	case "BOT", "EDT":
		minutes = -4 * 60
	case "COT", "EST", "PET":
		minutes = -5 * 60
	case "MDT":
		minutes = -6 * 60
	case "MST", "PDT":
		minutes = -7 * 60
	case "AKDT":
		minutes = -8 * 60
	case "AKST", "HDT":
		minutes = -9 * 60
	case "HST":
		minutes = -10 * 60
	case "SST":
		minutes = -11 * 60
	default:
		return 0, false
	}
	return minutes * 60, true
}

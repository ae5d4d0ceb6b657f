package changeevent

import (
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"
)

// LogPosition is the place of a change in the log of its database, as a change event reports it. The zero value is unknown.
type LogPosition struct {
	lsn, number          string // PostgreSQL; Oracle's SCN, or any other integer
	file, pos, row       string // MySQL and MariaDB
	changeLSN, commitLSN string // SQL Server
	order, timestamp     string // MongoDB
}

func (p *LogPosition) set(name, value string) {
	switch name {
	case "lsn":
		p.lsn = value
	case "scn":
		p.number = value
	case "file":
		p.file = value
	case "pos":
		p.pos = value
	case "row":
		p.row = value
	case "change_lsn", "changelsn":
		p.changeLSN = value
	case "commit_lsn", "commitlsn":
		p.commitLSN = value
	case "ord":
		p.order = value
	case "ts_ms", "tsms":
		p.timestamp = value
	}
}

// ParseLogPosition reads a source block, or the attributes of a Debezium CloudEvent, which has the position
// in extensions (iodebeziumlsn) and in its ID ("name:pg;lsn:99275").
func ParseLogPosition(source string) (p LogPosition) {
	if source == "" || source[0] != '{' {
		return p
	}
	for key, value := range gjson.Parse(source).ForEach {
		name := strings.TrimPrefix(key.Str, "iodebezium")
		switch {
		case name == "id":
			for pair := range strings.SplitSeq(value.Str, ";") {
				name, value, _ := strings.Cut(pair, ":")
				p.set(name, value)
			}
		case value.Type == gjson.String:
			p.set(name, value.Str)
		case value.Type == gjson.Number:
			p.set(name, value.Raw)
		}
	}
	return p
}

// ParseFlattenedLogPosition reads a row to which ExtractNewRecordState has added fields of the source block,
// as __source_lsn or __lsn.
func ParseFlattenedLogPosition(row string) (p LogPosition) {
	for key, value := range gjson.Parse(row).ForEach {
		if name, added := strings.CutPrefix(key.Str, "__"); added && name != "ts_ms" {
			p.set(strings.TrimPrefix(name, "source_"), value.String())
		}
	}
	return p
}

// ParseLogPositionMember reads the member of a change event that has its position: a source block, the cluster time of MongoDB,
// FILE:OFFSET of Maxwell, or the file number and offset of GoldenGate's trail. The position of AWS DMS depends on the
// database, so the time at which it wrote the message stands in.
func ParseLogPositionMember(v gjson.Result) (p LogPosition) {
	if stamp := v.Get("$timestamp"); stamp.Get("t").Int() > 0 {
		return LogPosition{timestamp: stamp.Get("t").String() + "000", order: strconv.FormatInt(stamp.Get("i").Int(), 10)}
	}
	if v.IsObject() {
		return ParseLogPosition(v.Raw)
	}
	if written, err := time.Parse(time.RFC3339Nano, v.Str); err == nil {
		return LogPosition{number: strconv.FormatInt(written.UnixMicro(), 10)}
	}
	if file, pos, inBinlog := strings.Cut(v.Str, ":"); inBinlog {
		return LogPosition{file: file, pos: pos}
	}
	return LogPosition{number: v.Str}
}

// Binlog is the position of a row in a binary log of MySQL or MariaDB.
type Binlog struct {
	Name string // the base name of the files, which may contain dots
	File int64  // the number of the file
	Pos  int64  // of the event in the file; it holds up to some thousand rows
	Row  int64
}

// Binlog returns p as a position in a binary log, and false if it is not a complete one.
func (p *LogPosition) Binlog() (Binlog, bool) {
	dot := strings.LastIndexByte(p.file, '.')
	file, numbered := parseInteger(p.file[dot+1:])
	pos, known := parseInteger(p.pos)
	row, _ := parseInteger(p.row) // 0 if there is none
	return Binlog{p.file[:max(dot, 0)], file, pos, row}, numbered && known
}

// Sequence returns p as one integer that keeps the order of the log, and false if it does not fit.
func (p *LogPosition) Sequence() (int64, bool) {
	switch {
	case p.lsn != "" && !strings.Contains(p.lsn, ":"):
		return parseInteger(p.lsn)
	case p.number != "":
		return parseInteger(p.number)
	case p.file != "":
		b, ok := p.Binlog()
		return pack([]int64{b.File, b.Pos, min(b.Row, 1<<10-1)}, []int{21, 32, 10}, ok)
	case p.changeLSN != "" || p.commitLSN != "":
		if n, ok := packLSN(p.changeLSN); ok {
			return n, true
		}
		return packLSN(p.commitLSN) // a snapshot has no change
	case p.order != "":
		// MongoDB counts the operations within a second.
		ms, ok := parseInteger(p.timestamp)
		order, counted := parseInteger(p.order)
		return pack([]int64{ms / 1000, order}, []int{32, 31}, ok && counted)
	}
	return 0, false
}

// packLSN packs a log sequence number of SQL Server: "00000027:00000758:0003" are the
// number of a virtual log file, a block in it, and a record in that.
func packLSN(s string) (int64, bool) {
	var parts []int64
	for part := range strings.SplitSeq(s, ":") {
		n, err := strconv.ParseInt(part, 16, 64)
		if err != nil {
			return 0, false
		}
		parts = append(parts, n)
	}
	return pack(parts, []int{23, 28, 12}, len(parts) == 3)
}

// pack concatenates parts into one integer, each with its number of bits. It fails if a part needs more,
// because the order would be lost.
func pack(parts []int64, bits []int, ok bool) (packed int64, fits bool) {
	for i := range parts {
		if !ok || i >= len(bits) || parts[i] < 0 || parts[i]>>bits[i] != 0 {
			return 0, false
		}
		packed = packed<<bits[i] | parts[i]
	}
	return packed, ok
}

func parseInteger(s string) (int64, bool) {
	n, err := strconv.ParseInt(s, 10, 64)
	return n, err == nil
}

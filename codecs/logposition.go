package codecs

import (
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
)

// logPosition is the place of a change in the log of its database, as the source block of
// a change event has it.
type logPosition struct {
	lsn, scn             string // PostgreSQL; Oracle
	file, pos, row       string // MySQL and MariaDB
	changeLSN, commitLSN string // SQL Server
	order, timestamp     string // MongoDB
}

func (p *logPosition) set(name, value string) {
	switch name {
	case "lsn":
		p.lsn = value
	case "scn":
		p.scn = value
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

// firstPosition is before all others in a log. A snapshot reads all events of an outbox at
// one position, which is later than where they were written: it says nothing of their order,
// and must not put them above those that were read from the log.
const firstPosition = `{"lsn":0}`

// sequenceOf returns the position that a source block tells, as a sequence. A CloudEvent of
// Debezium tells it in its attributes (iodebeziumlsn) and its ID ("name:pg;lsn:99275").
//
// It orders the events of one delivery, which is all that a sequence is for: two
// transactions that change the row of a delivery can not overlap, since the second waits
// for the lock of the first, so its changes are later in the log. The same holds for rows
// of an outbox that are written in the transaction that changes the delivery. Positions of
// different deliveries may be in another order than their commits, and those of different
// databases, or of one that was restored, have nothing to do with each other.
func sequenceOf(source string) (int64, bool) {
	if source == "" || source[0] != '{' {
		return 0, false
	}
	var p logPosition
	gjson.Parse(source).ForEach(func(key, value gjson.Result) bool {
		name := strings.TrimPrefix(key.Str, debeziumAttribute)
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
		return true
	})
	return p.sequence()
}

// sequence returns p as one integer, false if it can not be one.
func (p *logPosition) sequence() (int64, bool) {
	switch {
	case p.lsn != "" && !strings.Contains(p.lsn, ":"):
		return jsonvalue.ParseInteger(p.lsn)
	case p.scn != "":
		return jsonvalue.ParseInteger(p.scn)
	case p.file != "":
		return p.binlog()
	case p.changeLSN != "" || p.commitLSN != "":
		if n, ok := packLSN(p.changeLSN); ok {
			return n, true
		}
		return packLSN(p.commitLSN) // a snapshot has no change
	case p.order != "":
		// MongoDB counts the operations within a second.
		ms, ok := jsonvalue.ParseInteger(p.timestamp)
		order, counted := jsonvalue.ParseInteger(p.order)
		return pack([]int64{ms / 1000, order}, []int{32, 31}, ok && counted)
	}
	return 0, false
}

// binlog packs the place of a row in a binary log: the number of the file, the position in
// it of the event, which holds up to some thousand rows, and the row.
func (p *logPosition) binlog() (int64, bool) {
	number, ok := jsonvalue.ParseInteger(p.file[strings.LastIndexByte(p.file, '.')+1:])
	pos, known := jsonvalue.ParseInteger(p.pos)
	row, _ := jsonvalue.ParseInteger(p.row) // 0 if there is none
	return pack([]int64{number, pos, min(row, 1<<10-1)}, []int{21, 32, 10}, ok && known)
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

// pack puts parts beside each other, each in as many bits as it may have. It fails where
// one needs more, for then the order would be lost.
func pack(parts []int64, bits []int, ok bool) (packed int64, fits bool) {
	for i := range parts {
		if !ok || i >= len(bits) || parts[i] < 0 || parts[i]>>bits[i] != 0 {
			return 0, false
		}
		packed = packed<<bits[i] | parts[i]
	}
	return packed, ok
}

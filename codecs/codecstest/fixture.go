package codecstest

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
)

// Fixture holds the records of one captured topic, or of some of its deliveries.
type Fixture struct {
	Name    string   // of the file, without its extension
	Records []Record // ordered by partition and offset
	Format  string   // the input format of all records
	// OtherKeys is true if the record keys are not delivery IDs, which requires Decoder.AnyKey.
	OtherKeys bool

	// Want maps each delivery ID to its final status in event-time order. Deliveries without a
	// readable record are absent.
	Want map[string]string
	// WantBySequence is Want in sequence order; nil if the records have no sequence.
	WantBySequence map[string]string
	// Latest holds the latest event of each delivery in Want.
	Latest map[string]LatestEvent
	// LatestBySequence holds the latest event of each delivery in WantBySequence.
	LatestBySequence map[string]LatestEvent
}

// LatestEvent is the latest event of a delivery, which determines its final status.
type LatestEvent struct {
	Status     string
	EventID    string
	OccurredAt int64 // Unix nanoseconds
	Sequence   int64 // 0 if it has none
}

// Record is one captured record. Its partition is that of its key among eight.
type Record struct {
	Partition int32
	Offset    int64 // has gaps for transaction markers and omitted deliveries
	Timestamp time.Time
	Key       []byte
	Value     []byte // nil for a tombstone
	Headers   []input.Header
}

// shape returns the format of a file, and whether its keys differ from the delivery IDs.
func shape(name string) (format string, otherKeys bool) {
	switch {
	case strings.HasPrefix(name, "mariadb-f2-"): // a key column was chosen
		return input.FormatChange, false
	case strings.HasPrefix(name, "mariadb-f-"):
		return input.FormatChange, true
	case strings.HasPrefix(name, "mariadb-h-"):
		return input.FormatCloudEvents, true
	}
	return input.FormatOutbox, false
}

// tables returns the tables of expected.json that apply to a file, for each event order.
func tables(name string) (byTime, bySequence string) {
	switch {
	case strings.HasPrefix(name, "mariadb-g2-"), strings.HasPrefix(name, "mariadb-k-"):
		return "bulk_by_event_time", ""
	case strings.HasPrefix(name, "mariadb-s-"), strings.HasPrefix(name, "postgres-s-"):
		return "sequence_by_event_time_only", "sequence_by_sequence_then_event_time"
	case strings.HasPrefix(name, "mariadb-h3-"): // every value is null
		return "", ""
	}
	return "main_by_event_time", ""
}

// exceptions returns the latest events of deliveries that expected.json omits, or that were only
// partly captured.
func exceptions(name string) map[string]LatestEvent {
	switch name {
	case "mariadb-f-resnapshot.subset": // an updated row is read again
		return map[string]LatestEvent{"dlv-0018": {
			Status: "CANCELLED", EventID: "2ebaf73a-9681-387e-b06d-dfb0101913c3",
			OccurredAt: time.Date(2026, 3, 14, 2, 2, 46, 123474000, time.UTC).UnixNano(),
		}}
	case "mariadb-poison-expanded-stops":
		return map[string]LatestEvent{"dlv-0021": {
			Status: "CREATED", EventID: "288f4cff-a326-3ed8-972e-0d80b2c04a24",
			OccurredAt: time.Date(2026, 3, 14, 2, 2, 27, 123456000, time.UTC).UnixNano(),
		}}
	case "mariadb-poison-escaped-passes":
		return map[string]LatestEvent{"dlv-0021": {
			Status: "CANCELLED", EventID: "b65619d8-130f-3e2c-a602-d4118ed22ee8",
			OccurredAt: time.Date(2026, 3, 14, 2, 2, 47, 123456000, time.UTC).UnixNano(),
		}}
	case "postgres-s-sequence-table.subset": // the first two of four events
		return map[string]LatestEvent{"dlv-1003": {
			Status: "ASSIGNED", EventID: "573526f6-7bde-380d-9248-5f41587d63f2", Sequence: 2,
			OccurredAt: time.Date(2026, 3, 14, 3, 57, 11, 13000, time.UTC).UnixNano(),
		}}
	}
	return nil
}

// Fixtures returns all fixtures, by name.
func Fixtures() []Fixture {
	expected := readExpected()
	var fixtures []Fixture
	for _, name := range fileNames() {
		f := Fixture{Name: name, Records: readRecords(name)}
		f.Format, f.OtherKeys = shape(name)
		byTime, bySequence := tables(name)
		f.Latest = f.only(expected[byTime])
		f.Want = statuses(f.Latest)
		if bySequence != "" {
			f.LatestBySequence = f.only(expected[bySequence])
			f.WantBySequence = statuses(f.LatestBySequence)
		}
		fixtures = append(fixtures, f)
	}
	return fixtures
}

// only returns the latest events of the deliveries that occur in f, with its exceptions.
func (f *Fixture) only(latestEvents map[string]LatestEvent) map[string]LatestEvent {
	present := map[string]LatestEvent{}
	for id, w := range latestEvents {
		if slices.ContainsFunc(f.Records, func(r Record) bool {
			return bytes.Contains(r.Key, []byte(id)) || f.OtherKeys && bytes.Contains(r.Value, []byte(id))
		}) {
			present[id] = w
		}
	}
	maps.Copy(present, exceptions(f.Name))
	return present
}

func statuses(latestEvents map[string]LatestEvent) map[string]string {
	names := make(map[string]string, len(latestEvents))
	for id, w := range latestEvents {
		names[id] = w.Status
	}
	return names
}

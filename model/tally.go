package model

import (
	"cmp"
	"slices"
)

// StatusCount is the number of live or closed deliveries in one status.
type StatusCount struct {
	Status string
	Live   int64
	Closed int64
}

// ScopeCounts are the absolute counts of one scope: "" is all deliveries,
// "region=seoul" those with that value of a dimension. In tallies and in the counts
// table, scopes that begin with "~" are reserved: they hold no counts by status.
type ScopeCounts struct {
	Scope  string
	Counts []StatusCount // statuses with a count other than 0, by name
}

// Tally is what the owner of an input partition sends to count-per-status at the end of an epoch.
// Its counts are absolute, so duplicates are harmless and the next tally corrects a lost one.
type Tally struct {
	Partition    int32
	TopicID      string // of the input topic
	Full         bool   // replaces all counts of the partition
	Part, Parts  int32  // a tally too large for one record comes in parts; 0 of 1
	Position     int64
	StreamTime   int64 // as in CheckpointRow
	Watermark    int64 // eviction watermark, or the later time before which closed deliveries may be missing
	SettingsHash uint64
	Settings     PartitionSettings
	Scopes       []ScopeCounts // those that changed, or all if Full
	Incidents    []Incident
	Sources      string // the owner's source topics, separated by commas
	SourcesHash  uint64 // of the owner's sources and their profiles; 0 if unknown
	OtherHash    uint64 // a different one that a processor of a source has reported recently, or 0
	Rejected     []Balance
	Unknown      []UnknownStatus
	LastEvents   LastEvents // a tally without a sample leaves the previous one in force
	// Consumed has every source that the partition has seen; offsets only for those that the owner
	// does not consume.
	Consumed []SourceOffsets
	// Activity is what happened since the previous tally. It alone is not absolute, and decides
	// nothing but warnings.
	Activity []Activity

	// Check marks the start of an audit: a Full tally at an already reported position, which
	// changes nothing unless the table is wrong.
	Check bool
	// Audited is when the last recount of the partition's rows ended, or None if there is no new
	// result. Drift holds the differences that it found.
	Audited int64
	Drift   []StatusCount

	Excess    int64 // as in CheckpointRow
	Forwarded int64 // as in CheckpointRow
	// WrappedKeys says that the partition has had a row whose plain ID hashes to another partition.
	WrappedKeys bool
	KeyForms    KeyForms

	RejectedStatuses []RejectedStatus // as in CheckpointRow
	Overruled        []OverruledStatus
}

// Audit is the result of the last audit of an input partition. For each status, a difference is
// that of the scope where it is greatest.
type Audit struct {
	At    int64         // when its recount ended, Unix nanoseconds; None if there was none
	Rows  []StatusCount // recounted rows minus running counts, where they differ
	Table []StatusCount // running counts minus those of the table, where they differ
	// DriftAt is when a difference was last found, in Unix nanoseconds; 0 if there is none.
	DriftAt int64
}

// AllScope is the scope of all deliveries.
const AllScope = ""

// DimensionScope returns the scope of the deliveries with a value in a dimension. The value ""
// stands for deliveries without one.
func DimensionScope(dimension Dimension, value string) string {
	return dimension.String() + "=" + value
}

// GreaterDifference returns for each status the one of the two differences that is further from 0.
func GreaterDifference(a, b []StatusCount) []StatusCount {
	if len(b) == 0 {
		return a
	}
	all := slices.Clone(a)
	for _, d := range b {
		i, found := slices.BinarySearchFunc(all, d.Status, func(c StatusCount, status string) int { return cmp.Compare(c.Status, status) })
		switch {
		case !found:
			all = slices.Insert(all, i, d)
		case abs(d.Live)+abs(d.Closed) > abs(all[i].Live)+abs(all[i].Closed):
			all[i] = d
		}
	}
	return all
}

func abs(n int64) int64 { return max(n, -n) }

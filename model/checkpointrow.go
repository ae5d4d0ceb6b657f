package model

// CheckpointRowKey is the reserved key of the checkpoint row in each table partition. Its control
// character keeps it apart from every valid delivery ID, and makes it the first key in key order.
const CheckpointRowKey = "\x00progress"

// Setting is a setting that affects the meaning of rows and counts. Checkpoint rows store them, to
// detect a replica with different ones.
type Setting struct{ Name, Value string }

// CheckpointRow ends each epoch in one partition of latest-delivery. It has the input offset, stream time
// and settings that the preceding changelog records reflect.
type CheckpointRow struct {
	TopicID     string // of the input topic, as Kafka's UUID in hex
	Next        int64  // next offset to consume
	Position    int64  // greatest Next ever reflected within TopicID
	StreamTime  int64  // the greatest time of an accepted event, or None if unset
	Watermark   int64  // eviction watermark: the greatest event time among evicted deliveries, or None if unset
	FirstRecord int64  // record timestamp of the first record read, Unix nanoseconds, or None if unset
	LastRecord  int64  // greatest record timestamp read, or None if unset
	Settings    []Setting
	Recent      []Recent // only before the migration
	Incidents   []Incident
	Sources     []SourceOffsets
	Partitions  int32 // of the input; 0 if it was not recorded
	// Described is not part of the settings: [FormerInput], and the [input.Decoder.Reading] of each topic.
	// The entry "placed-by-id" says that each row is in the partition to which its plain ID hashes.
	// The entry "truncated-input" says that the input partition has lost counted records.
	Described []Setting
	Rejected  []Series
	// Rows is the number of other rows in the table partition, so that a restore can prove that it
	// is complete. It is 0 if it was not recorded.
	Rows int64

	Endings Endings // zero before the migration

	SettingsLog SettingsLog // see NumberedSettings
	Deferred    bool        // some tombstones or summaries that are due are left to later epochs

	Scheduled string // the topics that have had start times, each followed by a comma; the name of the input is ""
	// Deletes may have left a delivery wrong, and each names one. Their At is the wall clock time at which they were processed.
	Deletes []Incident

	// Excess is Position minus Next while the input partition, which has lost records, is read below Position. It is 0
	// otherwise, also during a rewind.
	Excess int64
	// Processed is set only with Excess. The records below this offset may have been processed before the loss.
	Processed int64

	// Forwarded is 1 + the offset of the last record that was forwarded to the partition of its delivery; 0 if none was.
	Forwarded int64
	KeyForms  KeyForms

	// RejectedStatuses may have left deliveries wrong. The oldest is first.
	RejectedStatuses []RejectedStatus

	Backlog Backlog

	Overruled []OverruledStatus
}

// Backlog is the range of stream time in which a partition forgets no delivery, because forwarded copies of very old events
// are on their way. They follow the whole backlog of the input, however long that is. The zero value is no such range.
type Backlog struct{ From, Until int64 }

// Covers reports whether a stream time is within b.
func (b Backlog) Covers(streamTime int64) bool {
	return b.Until != 0 && b.From <= streamTime && streamTime <= b.Until
}

// Counted returns the first offset of the present input log that the rows may not reflect.
func (p *CheckpointRow) Counted() int64 { return p.Position - p.Excess }

// HasRead reports whether the partition has read any record. p may be nil.
func (p *CheckpointRow) HasRead() bool { return p != nil && (p.Position > 0 || p.Rows > 0) }

// Endings is what the checkpoint row of a partition records about its endings. Times are order times.
type Endings struct {
	// Reach is the time up to which endings have expired or were never recorded. An event of an unknown
	// delivery up to then is late. None before the first eviction.
	Reach int64
	// Until is None before the first eviction, and then math.MaxInt64. Release 0.12.0 reads no ending for a later event.
	Until int64
	// InputStart is the timestamp of the first record, if the table was built from an input whose oldest
	// records were deleted, and math.MaxInt64 until that record is read; else None. Deliveries that ended before it have no ending.
	InputStart int64
	// Generation is stored in each ending, and changes when the table and the endings topic do not
	// belong together. Endings of another generation are ignored and deleted. It counts from 1.
	Generation int64
	// Epochs counts the epochs that have written endings. The last record of each repeats it.
	Epochs int64
	// LogStart is the log start offset of the endings when the generation began.
	LogStart int64
	// Swept is the Reach up to which expired endings have been deleted, or None if unset.
	Swept int64
	// From is the input position at which the generation began. Unless it is 0, a replay of the input may
	// differ from the table, which has processed the earlier records without these endings.
	From int64
	// CompleteFrom is 1 + the input position from which no processor of release 0.12.0 or older has counted the partition.
	// Such a processor drops the field, so it is 0 in its checkpoint rows.
	CompleteFrom int64
}

// FormerInput names the entry of CheckpointRow.Described which says that the input was recreated, so
// that rows may stem from events that it never had.
const FormerInput = "former-input"

// PartitionCounts is the state that count-per-status keeps for one input partition.
type PartitionCounts struct {
	Partition    int32
	TopicID      string
	Position     int64
	StreamTime   int64 // as in CheckpointRow
	Watermark    int64 // eviction watermark
	SettingsHash uint64
	Full         bool // a full tally arrived since the last gap
	Audit        Audit
	Incidents    []Incident
	Sources      string // as in Tally
	Rejected     []Balance
	SourcesHash  uint64 // as in Tally
	OtherHash    uint64 // as in Tally
	Settings     PartitionSettings
	Unknown      []UnknownStatus
	LastEvents   LastEvents
	Excess       int64 // as in CheckpointRow
	Forwarded    int64 // as in CheckpointRow
	WrappedKeys  bool  // as in Tally
	KeyForms     KeyForms

	RejectedStatuses []RejectedStatus // as in CheckpointRow
	Overruled        []OverruledStatus
}

// CountsCheckpointRow ends each epoch in the table count-per-status.
type CountsCheckpointRow struct {
	TopicID    string // of the tally topic
	Next       int64  // next tally offset to consume
	Partitions []PartitionCounts
	Topics     []TopicLedger
	// DifferSince is when the processors began to have different sources or source profiles, in
	// Unix nanoseconds; 0 while they agree.
	DifferSince int64
	Rows        int64 // as in CheckpointRow
}

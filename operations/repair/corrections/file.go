package corrections

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/internal/memory"
	"deliverystat/internal/terminal"
	"deliverystat/model"
)

// MaxRows is the maximum number of rows of a file, which is held in memory.
const MaxRows = 50_000_000

// File is the content of an export or of a file of events.
type File struct {
	Rows    []Row
	Invalid Problems
	Future  int      // rows whose time is in the future, which are not in Rows
	Ignored int      // rows that the profile excludes, and tombstones
	Notes   []string // how the file was read
	// IgnoredStatuses has those of the ignored rows that would count with another status.
	IgnoredStatuses IgnoredStatuses
	// HasHeader means that the file is a table, which has a header even without rows.
	HasHeader bool
	// TwoIDs is not nil if the profile and the column delivery_id name different deliveries.
	TwoIDs *Refusal
	// Unread has, by delivery ID, the optional columns of an export whose value could not be read.
	Unread map[string][]string
	// Timeless has, by delivery ID, the status of an export's rows without a usable time. They are not in Rows.
	Timeless map[string]model.Status
	// Ambiguous has the IDs of an export's rows whose time may be an hour later, because daylight saving ended.
	Ambiguous map[string]bool
	// LoneOccurredAt means that only the name occurred_at dates the statuses. Without another time beside it, that
	// column may be a renamed updated_at.
	LoneOccurredAt bool
	// UnreadColumns has the columns that have values, but that neither their name nor the profile gives a meaning. It lacks
	// those of attributes.
	UnreadColumns []string
	// Attributes describes the columns of attributes.
	Attributes Attributes

	damaged map[string]int32 // see TextCheck
}

// Format says how the rows of a file are decoded.
type Format struct {
	Profile *input.Profile
	Zone    string // of times without one; "" is that of the profile
	Import  bool   // the rows are events to publish, not an export that has to prove something
}

// bytesPerRow is the memory that a command needs for a row after it has read the file, if nothing differs.
const bytesPerRow = 178

// CheckZone returns an error if zone is not valid for [Format].
func CheckZone(zone string) error {
	if zone == "" {
		return nil
	}
	builtin, _ := input.BuiltinProfile(input.BuiltinProfileName)
	_, err := builtin.InZone(zone)
	return err
}

// ReadFile reads and validates all rows. progress and budget may be nil.
func ReadFile(ctx context.Context, from *samples.Reader, format Format, s *counting.Settings, progress *terminal.Progress, budget *memory.Budget) (*File, error) {
	reader, err := newRowReader(format, s)
	if err != nil {
		return nil, err
	}
	from.Strict, from.ReplaceDamaged, from.KeepLists = true, true, format.Profile.Several()
	// Parsing and decoding take about equally long, so they run side by side.
	batches := make(chan batch, 2)
	var decoding sync.WaitGroup
	decoding.Go(func() {
		for b := range batches {
			reader.readHeader(b.header)
			for i := range b.records {
				reader.add(&b.records[i], b.aliased)
			}
		}
	})
	err = readBatches(ctx, from, batches, progress, budget)
	close(batches)
	decoding.Wait()
	if err != nil {
		return nil, err
	}
	reader.HasHeader = from.HasHeader()
	return reader.finish(from.Notes())
}

type batch struct {
	records []samples.Record
	aliased bool     // occurred_at is a copy of the column updated_at
	header  []string // nil unless the file is a table
}

func readBatches(ctx context.Context, from *samples.Reader, to chan<- batch, progress *terminal.Progress, budget *memory.Budget) error {
	const maxRecords, maxBytes = 1024, 1 << 20
	for rows := 0; ctx.Err() == nil; {
		progress.Show("reading the file: %d rows", rows)
		if err := budget.Reserve(rows * bytesPerRow); err != nil {
			return fmt.Errorf("after %d rows, %w", rows, err)
		}
		records, size := make([]samples.Record, 0, maxRecords), 0
		for ; len(records) < maxRecords && size < maxBytes; rows++ {
			records = records[:len(records)+1]
			switch err := from.Read(&records[len(records)-1]); {
			case errors.Is(err, io.EOF):
				to <- batch{records[:len(records)-1], from.TimeIsUpdatedAt(), from.Columns()}
				return nil
			case err != nil:
				return err
			case rows == MaxRows:
				return fmt.Errorf("the file has more than %d rows: export only live and recently closed deliveries, or import it in parts", MaxRows)
			}
			size += len(records[len(records)-1].Value)
		}
		to <- batch{records, from.TimeIsUpdatedAt(), from.Columns()}
	}
	return ctx.Err()
}

// Instant formats Unix nanoseconds in RFC 3339, and returns "" for model.None.
func Instant(t int64) string {
	if t == model.None {
		return ""
	}
	return time.Unix(0, t).UTC().Format(time.RFC3339Nano)
}

// ExportFile is the name that the manual and the printed commands give an export of the database.
const ExportFile = "export.csv"

// ExportNote follows a printed command that has [ExportFile].
const ExportNote = ExportFile + " is a current export of your database, as in docs/how-to/compare-with-the-database.md."

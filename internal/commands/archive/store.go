package archive

import (
	"context"
	"slices"
	"strings"
)

// Store holds one object per day.
type Store interface {
	// Days returns the archived days, in order.
	Days(ctx context.Context) ([]Day, error)
	// Extent returns the extent of a day, or nil if the object or its metadata is missing.
	Extent(ctx context.Context, d Day) (*Extent, error)
	// Create begins the object of a day.
	Create(d Day) (Draft, error)
	// Name returns where the object of a day is, or will be, for messages.
	Name(d Day) string
}

// Draft is an object that is not visible yet.
type Draft interface {
	Write(p []byte) (int, error)
	// Publish makes the object visible atomically, and returns its size in bytes.
	Publish(ctx context.Context) (int64, error)
	// Discard releases the draft's resources, whether it was published or not.
	Discard()
}

const (
	dayPrefix  = "dt="
	objectName = "delivery-summaries.parquet"
)

// pathOf returns the name of the object of a day, below the folder or prefix.
func pathOf(d Day) string { return dayPrefix + d.String() + "/" + objectName }

// dayOf returns the day of a file. Any name is accepted, because a day may have been rewritten by hand to
// erase a person's deliveries.
func dayOf(folder, file string) (Day, bool) {
	text, ok := strings.CutPrefix(folder, dayPrefix)
	if !ok || !strings.HasSuffix(file, ".parquet") || strings.HasPrefix(file, ".") {
		return 0, false
	}
	d, err := ParseDay(text)
	return d, err == nil
}

// sortDays sorts days and removes duplicates.
func sortDays(days []Day) []Day {
	slices.Sort(days)
	return slices.Compact(days)
}

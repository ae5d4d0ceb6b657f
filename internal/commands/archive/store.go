package archive

import (
	"context"
	"slices"
	"strings"
)

// Store keeps objects.
type Store interface {
	// Days returns the days that are kept, in order.
	Days(ctx context.Context) ([]Day, error)
	// Extent returns what the object of a day holds of the log, nil if it does not
	// say, or if there is none.
	Extent(ctx context.Context, d Day) (*Extent, error)
	// Create begins the object of a day.
	Create(d Day) (Draft, error)
	// Name returns where the object of a day is, or will be, for messages.
	Name(d Day) string
}

// Draft is an object that nobody sees yet.
type Draft interface {
	Write(p []byte) (int, error)
	// Publish makes the object visible, whole, and returns its size in bytes.
	Publish(ctx context.Context) (int64, error)
	// Discard frees what the draft takes, whether it was published or not.
	Discard()
}

const (
	dayPrefix  = "dt="
	objectName = "delivery-summaries.parquet"
)

// pathOf returns the name of the object of a day, below the folder or prefix.
func pathOf(d Day) string { return dayPrefix + d.String() + "/" + objectName }

// dayOf returns the day that a file belongs to. Whoever wrote a day again, without
// a person's deliveries, may have called the file as he liked.
func dayOf(folder, file string) (Day, bool) {
	text, ok := strings.CutPrefix(folder, dayPrefix)
	if !ok || !strings.HasSuffix(file, ".parquet") || strings.HasPrefix(file, ".") {
		return 0, false
	}
	d, err := ParseDay(text)
	return d, err == nil
}

// inOrder sorts days, and leaves out what comes twice.
func inOrder(days []Day) []Day {
	slices.Sort(days)
	return slices.Compact(days)
}

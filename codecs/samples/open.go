package samples

import (
	"errors"
	"fmt"
	"io"
)

// OpenEvents opens a file of events, or stdin for "-". A file that is not readable as events fails
// immediately; stdin is not read ahead, because it may block.
func OpenEvents(path string, stdin io.Reader, configure func(*Reader)) (*Reader, error) {
	events, err := Open(path, stdin)
	if err != nil {
		return nil, err
	}
	if configure(events); path == "-" {
		return events, nil
	}
	if err := events.Start(); err != nil && !errors.Is(err, io.EOF) {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), events.Close())
	}
	return events, nil
}

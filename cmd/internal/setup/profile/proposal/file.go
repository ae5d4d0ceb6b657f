package proposal

import (
	"context"
	"errors"
	"io"
	"os"

	"deliverystat/cmd/internal/base/exit"
	"deliverystat/cmd/internal/base/samples"
)

// File returns the file at path, or stdin for "-", as the input of a proposal.
func File(ctx context.Context, path string, encoding samples.Encoding, stdin io.Reader) *Source {
	source := &Source{Name: path}
	if path == "-" {
		source.Name = "standard input"
	} else if info, err := os.Stat(path); err == nil { // Read reports an error
		source.Repeatable = info.Mode().IsRegular()
	}
	source.Read = func(add AddFunc) error {
		file, err := samples.OpenEvents(path, stdin, func(r *samples.Reader) { r.Encoding, r.NamesAsWritten, r.KeepLists = encoding, true, true })
		if err != nil {
			return exit.With(exit.Usage, err)
		}
		defer func() { _ = file.Close() }() // only read from
		source.Truncated, err = readFile(ctx, file, add)
		source.EncodingNote = file.EncodingNote()
		return err
	}
	return source
}

func readFile(ctx context.Context, file *samples.Reader, add AddFunc) (truncated bool, _ error) {
	for range MaxRecords {
		var record samples.Record
		switch err := file.Read(&record); {
		case errors.Is(err, io.EOF):
			return false, nil
		case err != nil:
			return false, err
		case ctx.Err() != nil:
			return false, ctx.Err()
		case !record.TooLong:
			add(&record, 0)
		}
	}
	return true, nil
}

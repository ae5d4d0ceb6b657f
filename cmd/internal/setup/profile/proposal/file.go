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
func File(ctx context.Context, path string, stdin io.Reader) *Source {
	source := &Source{Name: path}
	if path == "-" {
		source.Name = "standard input"
	} else if info, err := os.Stat(path); err == nil { // readFile reports an error
		source.Repeatable = info.Mode().IsRegular()
	}
	source.Read = func(add AddFunc) (err error) {
		source.Truncated, err = readFile(ctx, path, stdin, add)
		return err
	}
	return source
}

func readFile(ctx context.Context, path string, in io.Reader, add AddFunc) (truncated bool, _ error) {
	file, err := samples.OpenEvents(path, in, func(r *samples.Reader) { r.NamesAsWritten, r.KeepLists = true, true })
	if err != nil {
		return false, exit.With(exit.Usage, err)
	}
	defer func() { _ = file.Close() }() // only read from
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

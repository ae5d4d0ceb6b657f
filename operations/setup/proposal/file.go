package proposal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"deliverystat/codecs/samples"
	"deliverystat/internal/humanize"
	"deliverystat/operations/exit"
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
		return source.readFile(ctx, file, add)
	}
	return source
}

func (s *Source) readFile(ctx context.Context, file *samples.Reader, add AddFunc) error {
	tooLong := 0
	s.Truncated = true
	for range MaxRecords {
		var record samples.Record
		err := cmp.Or(ctx.Err(), file.Read(&record))
		if errors.Is(err, io.EOF) {
			s.Truncated = false
			break
		}
		switch {
		case err != nil:
			return err
		case record.TooLong:
			tooLong++
		default:
			add(&record, 0)
		}
	}
	s.Omissions = file.Omissions()
	if tooLong > 0 {
		s.Omissions = append(s.Omissions, fmt.Sprintf("the size of %s exceeds %d bytes", humanize.Count(tooLong, "record"), samples.MaxRecord))
	}
	return nil
}

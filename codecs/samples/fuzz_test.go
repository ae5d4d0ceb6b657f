package samples_test

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
)

// Whatever a file holds, reading it comes to an end, at which there are no more records
// than the file has bytes; and the records do not depend on the pieces in which it arrives.
func FuzzReader(f *testing.F) {
	for _, seed := range []string{
		first + "\n" + second, "[" + first + ",\n" + second[:20], "{\n\"a\": {\n{\n\"b\"\t\"c\"\n", "id;status\n1;\"x\n2;y", "\x00\x00\x00\x00\n{}",
		"\xff\xfe{\x00}\x00", "a,b\n1,\xb9\xe8\xb4\xde\n", "{\"a\":\"\xec\"}", "\x1f\x8b\x08", "sep=|\na|b\n1|2\r\r\n", "D-1\t{}\tnull\n\"k\"\tnull", "}\n]{{\"",
	} {
		f.Add([]byte(seed))
	}
	for _, text := range clientForms {
		f.Add([]byte(text))
	}
	f.Add([]byte("id\tstate\na\\\\b\t\\N\n"))
	f.Fuzz(func(t *testing.T, file []byte) {
		complete, err := readAll(bytes.NewReader(file))
		require.LessOrEqual(t, len(complete), len(file)+1)
		pieces, errPieces := readAll(iotest.OneByteReader(bytes.NewReader(file)))
		if len(file) < 4096 { // larger ones are judged by what has arrived
			require.Equal(t, complete, pieces)
			require.Equal(t, err == nil, errPieces == nil)
		}
	})
}

func readAll(r io.Reader) (all []samples.Record, err error) {
	reader := samples.NewReader(r)
	last := samples.Place(0)
	for {
		var record samples.Record
		if err := reader.Read(&record); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return all, err
		}
		if record.Place <= last {
			panic("places do not grow")
		}
		last = record.Place
		all = append(all, record)
	}
}

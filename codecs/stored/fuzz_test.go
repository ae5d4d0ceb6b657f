package stored_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// fuzzReader checks that reading never panics, and that a decoded value round-trips.
func fuzzReader(f *testing.F, name string) {
	all := readers()
	r := all[slices.IndexFunc(all, func(r reader) bool { return r.name == name })]
	f.Add(r.bytes)
	f.Add(r.bytes[:len(r.bytes)/2])
	f.Add(interleave(r.bytes, []byte{0x78, 1}))
	f.Add([]byte{8, 1, 0x12, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f})
	f.Add([]byte{8, 1, 0x13, 0x13, 0x14, 0x14})
	f.Fuzz(func(t *testing.T, b []byte) {
		input := bytes.Clone(b)
		again, err := r.again(b)
		require.Equal(t, input, b, "the input is not changed")
		if err != nil {
			require.ErrorContains(t, err, "reading "+name)
			return
		}
		twice, err := r.again(again)
		require.NoError(t, err)
		require.Equal(t, again, twice)
	})
}

func FuzzReadRow(f *testing.F) { fuzzReader(f, "row") }

func FuzzReadCheckpointRow(f *testing.F) { fuzzReader(f, "checkpoint row") }

func FuzzReadCountsCheckpointRow(f *testing.F) { fuzzReader(f, "counts checkpoint row") }

func FuzzReadTally(f *testing.F) { fuzzReader(f, "tally") }

func FuzzReadCounts(f *testing.F) { fuzzReader(f, "counts row") }

func FuzzReadPastCounts(f *testing.F) { fuzzReader(f, "past counts") }

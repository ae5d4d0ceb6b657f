package samples_test

import (
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
)

// endless repeats a text, and fails the test if too much is read or kept. Bytes stand in for
// time, so that the result does not depend on the machine.
type endless struct {
	t       *testing.T
	block   string
	rest    string
	read    int
	maxHeap uint64
}

// liveMemory collects the garbage first, because the amount of garbage depends on GOGC and on timing.
func liveMemory() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc + m.StackInuse
}

func repeated(t *testing.T, text string) *endless {
	block := strings.Repeat(text, 4<<20/len(text))
	return &endless{t: t, block: block, maxHeap: liveMemory() + 16<<20}
}

func (e *endless) Read(p []byte) (int, error) {
	if e.rest == "" {
		require.Less(e.t, liveMemory(), e.maxHeap, "memory after %d bytes", e.read)
		require.Less(e.t, e.read, 72_000_000, "bytes read")
		e.rest = e.block
	}
	n := copy(p, e.rest)
	e.rest, e.read = e.rest[n:], e.read+n
	return n, nil
}

func drain(r *samples.Reader) (records int, err error) {
	for ; ; records++ {
		if err := r.Read(&samples.Record{}); err != nil {
			return records, err
		}
	}
}

func TestAnEndlessRunIsRejectedInBoundedMemory(t *testing.T) {
	testtier.Slow(t)
	const gap = "no record ends within 64 MB"
	for name, c := range map[string]struct{ begin, run, want string }{
		"zeros":                {"", "\x00", gap},
		"line feeds":           {first + "\n", "\n", "after line 1: " + gap},
		"brackets":             {"", "[", gap},
		"one string":           {`{"note":"`, "x", gap},
		"code fences":          {first + "\n", "```" + strings.Repeat("`", 40) + "\n", gap},
		"nested objects":       {"", `{"a":`, gap},
		"empty rows":           {"id,status,at\n1,a,b\n", strings.Repeat(" ", 200) + ",,\n", gap},
		"an unclosed cell":     {"id,status,at\n1,a,b\n2,\"", "x\n", "a quote is missing"},
		"one line of no event": {"", "x", "neither JSON nor a table"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := drain(samples.NewReader(io.MultiReader(strings.NewReader(c.begin), repeated(t, c.run))))
			require.ErrorContains(t, err, c.want)
			require.ErrorAs(t, err, new(*samples.FileError))
		})
	}
}

func TestCompressedFilesHaveTheSameLimits(t *testing.T) {
	testtier.Slow(t)
	zeros := strings.Repeat(gzipped(t, strings.Repeat("\x00", 1<<20)), 4096) // 4 GiB
	_, err := drain(samples.NewReader(strings.NewReader(zeros)))
	require.ErrorContains(t, err, "no record ends within 64 MB")

	_, err = drain(samples.NewReader(strings.NewReader(gzipped(t, gzipped(t, gzipped(t, first))))))
	require.EqualError(t, err, "the file is compressed more than 2 times: decompress it first")
}

func TestALongFileStreams(t *testing.T) {
	testtier.Slow(t)
	line := `{"note":"` + strings.Repeat("x", 1012) + `"}` + "\n" // 1 KiB
	records, err := drain(samples.NewReader(io.LimitReader(repeated(t, line), 66_000*1024)))
	require.Equal(t, io.EOF, err)
	require.Equal(t, 66_000, records)
}

func TestATableHasAtMost4096Columns(t *testing.T) {
	table := func(columns int) error {
		var names []string
		for i := range columns {
			names = append(names, fmt.Sprint("column", i))
		}
		_, err := drain(samples.NewReader(strings.NewReader(strings.Join(names, ",") + "\n" + strings.Repeat("1,", columns-1) + "1\n")))
		return err
	}
	require.Equal(t, io.EOF, table(4096))
	require.ErrorContains(t, table(4097), "more than 4096 columns")
}

func TestACallerCanLimitTheWholeFile(t *testing.T) {
	for _, limit := range []samples.Capacity{{Records: 2, Bytes: 1e6}, {Records: 100, Bytes: int64(2 * len(first))}} {
		limit.Advice = "pass less"
		reader := samples.NewReader(strings.NewReader(strings.Repeat(first+"\n", 5)))
		reader.Limit = &limit
		records, err := drain(reader)
		require.Equal(t, 2, records)
		require.ErrorContains(t, err, "by line 3: pass less")
	}
}

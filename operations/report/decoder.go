package report

import (
	"runtime"
	"slices"
	"sync"

	"deliverystat/codecs"
)

// decodedAtOnce is the number of summaries that the cores share. It makes the cost of their goroutines negligible.
const decodedAtOnce = 2048

// decoder decodes summaries on all cores, because that is four fifths of the work of a report.
type decoder struct{ results []decoded }

type decoded struct {
	summary codecs.Summary
	err     error
}

// decode returns the result of each value, in their order. The results are valid until the next call.
func (d *decoder) decode(values [][]byte) []decoded {
	d.results = slices.Grow(d.results[:0], len(values))[:len(values)]
	var workers sync.WaitGroup
	cores := runtime.GOMAXPROCS(0)
	for core := range cores {
		workers.Go(func() {
			for i := core * len(values) / cores; i < (core+1)*len(values)/cores; i++ {
				d.results[i].err = codecs.ReadSummary(values[i], &d.results[i].summary)
			}
		})
	}
	workers.Wait()
	return d.results
}

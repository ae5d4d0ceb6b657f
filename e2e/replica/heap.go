package replica

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
)

var heapAlloc = regexp.MustCompile(`# HeapAlloc = (\d+)`)

// LiveHeap returns the bytes of the replica's heap after forced garbage collections.
func (r *Replica) LiveHeap(ctx context.Context) (heap float64, err error) {
	for range 3 { // pools survive one collection
		profile, err := r.GetAdmin(ctx, "/debug/pprof/heap?gc=1&debug=1")
		if err != nil {
			return 0, err
		}
		found := heapAlloc.FindSubmatch(profile.Body)
		if found == nil {
			return 0, fmt.Errorf("the heap profile has no HeapAlloc: %d %.200s", profile.Status, profile.Body)
		}
		if heap, err = strconv.ParseFloat(string(found[1]), 64); err != nil {
			return 0, fmt.Errorf("reading the heap profile: %w", err)
		}
	}
	return heap, nil
}

package main

import (
	"context"
	"fmt"
	"regexp"
	"strconv"

	"deliverystat/e2e/replica"
)

var heapAlloc = regexp.MustCompile(`# HeapAlloc = (\d+)`)

// liveHeap returns the bytes of a replica's heap after forced garbage collections.
func liveHeap(ctx context.Context, r *replica.Replica) (heap float64, err error) {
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

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	strictRequests = 40
	strictPause    = 230 * time.Millisecond // does not divide a second
	strictWait     = "100ms"
)

// refusals counts the failures among strictRequests of each kind.
type refusals struct{ position, second, halfSecond int }

func (r refusals) String() string {
	return fmt.Sprintf("%d, %d, %d", r.position, r.second, r.halfSecond)
}

// countRefusals sends requests that require fresh counts. They do not wait for each other, so they meet a periodic commit
// at all its phases.
func countRefusals(ctx context.Context, r *service) (refused refusals, err error) {
	var mu sync.Mutex
	request := func(query string, failures *int) error {
		response, err := r.Get(ctx, plainCounts+"?"+query)
		mu.Lock()
		defer mu.Unlock()
		if response.Status != http.StatusOK {
			*failures++
		}
		return err
	}
	var requests errgroup.Group
	for i := 0; i < strictRequests && err == nil; i++ {
		requests.Go(func() error { return request("max_staleness=1s", &refused.second) })
		requests.Go(func() error { return request("max_staleness=500ms", &refused.halfSecond) })
		requests.Go(func() error {
			position, err := listPosition(ctx, r)
			if err != nil {
				return err
			}
			return request("wait="+strictWait+"&min_position="+position, &refused.position)
		})
		err = pause(ctx, strictPause)
	}
	err = errors.Join(err, requests.Wait())
	return refused, err
}

// listPosition returns the position of the deliveries, which the counts reach one commit later.
func listPosition(ctx context.Context, r *service) (string, error) {
	response, err := r.Get(ctx, "/v1/deliveries?limit=1")
	if err != nil {
		return "", err
	}
	var list struct {
		AsOf struct {
			Position string `json:"position"`
		} `json:"as_of"`
	}
	if json.Unmarshal(response.Body, &list) != nil || list.AsOf.Position == "" {
		return "", fmt.Errorf("a list has no position: %s", response.Body)
	}
	return list.AsOf.Position, nil
}

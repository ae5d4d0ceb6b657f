package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"
)

// pagedLists are the lists that are read to their end. The live list is short, so its pages are small.
var pagedLists = []struct{ name, query string }{
	{"all pages of the live list", "limit=50"},
	{"all pages of the closed list", "limit=500&closed=true"},
	{"all pages of the closed list, by ID", "limit=500&closed=true&order=id"},
}

// startServer returns once the replica has recovered all partitions and its counts are current.
func (b *commandsBench) startServer(ctx context.Context) error {
	if err := b.server.Start(); err != nil {
		return err
	}
	return await(ctx, b.server.Process(), "current counts", 20*pollInterval, func() (bool, error) {
		c, unready := b.server.Counts(ctx, "")
		return unready == nil && !c.AsOf.Stale, nil
	})
}

// measureServer measures the start and the lists, and leaves the replica running.
func (b *commandsBench) measureServer(ctx context.Context) error {
	if err := b.startServer(ctx); err != nil {
		return err
	}
	start, err := b.serverCost()
	if err != nil {
		return err
	}
	b.record("start with an empty disk", start)
	for _, list := range pagedLists {
		if !b.only.MatchString(list.name) {
			continue
		}
		c, err := b.listCost(ctx, list.query)
		if err != nil {
			return err
		}
		b.record(list.name, c)
	}
	return nil
}

// serverCost returns what the replica has used since its start.
func (b *commandsBench) serverCost() (commandCost, error) {
	u, err := b.server.Process().Usage()
	return commandCost{cpu: u.CPU, peakRSS: u.PeakRSS, read: bytesRead(b.server.Process())}, err
}

// listCost returns the replica's mean cost of reading all pages of a list. The peak RSS is that since its start.
func (b *commandsBench) listCost(ctx context.Context, query string) (c commandCost, err error) {
	const leastCPU = time.Second // many times the resolution of the CPU clock
	if err := awaitIdle(ctx, b.server); err != nil {
		return c, err
	}
	before, err := b.serverCost()
	if err != nil {
		return c, err
	}
	var ids string
	rounds := int64(0)
	for after := before; after.cpu-before.cpu < leastCPU; {
		if ids, err = b.readList(ctx, query); err != nil {
			return c, err
		}
		if after, err = b.serverCost(); err != nil {
			return c, err
		}
		rounds++
		c = commandCost{
			cpu: (after.cpu - before.cpu) / time.Duration(rounds), peakRSS: after.peakRSS,
			read: (after.read - before.read) / rounds, ids: ids,
		}
	}
	return c, nil
}

// readList reads all pages of a list, and returns a checksum of the IDs in their order.
func (b *commandsBench) readList(ctx context.Context, query string) (string, error) {
	ids := sha256.New()
	for cursor := ""; ; {
		response, err := b.server.Get(ctx, "/v1/deliveries?"+query+cursor)
		if err != nil {
			return "", err
		}
		if response.Status != http.StatusOK {
			return "", fmt.Errorf("listing %q: status %d: %s", query, response.Status, response.Body)
		}
		var page struct {
			Deliveries []struct {
				ID string `json:"delivery_id"`
			} `json:"deliveries"`
			NextCursor string `json:"next_cursor"`
		}
		if err := json.Unmarshal(response.Body, &page); err != nil {
			return "", fmt.Errorf("listing %q: %w", query, err)
		}
		if len(page.Deliveries) == 0 {
			return "", fmt.Errorf("listing %q: a page is empty", query)
		}
		for _, d := range page.Deliveries {
			_, _ = fmt.Fprintln(ids, d.ID) // a hash never fails
		}
		if page.NextCursor == "" {
			return hex.EncodeToString(ids.Sum(nil)), nil
		}
		cursor = "&cursor=" + url.QueryEscape(page.NextCursor)
	}
}

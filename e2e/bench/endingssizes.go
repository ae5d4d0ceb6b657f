package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"deliverystat/model"
)

// sizes reports the bytes of an ending and of a row for each kind of delivery. The service writes all of them.
func (b *endingsBench) sizes(ctx context.Context) error {
	for i, input := range []struct {
		of           deliveryKind
		perDay, days int
	}{{meals, 5000, 5}, {parcels, 1000, 20}, {weeklyMeals, 1000, 42}, {frequentMeals, 200, 34}} {
		if err := b.newInput(ctx, fmt.Sprint("sizes-", i), input.of, input.perDay, input.days); err != nil {
			return err
		}
		if _, err := b.in.advance(ctx, b.client, input.days*input.perDay); err != nil {
			return err
		}
		err := b.pairs(1, func() error { return b.install(ctx) }, func(r *service) ([]float64, error) { return b.sizesIn(ctx, r) },
			"bytes of the ending of "+input.of.name+", on disk", "its key and value in Kafka", "the key and value of a row")
		if err != nil {
			return err
		}
	}
	return nil
}

func (b *endingsBench) sizesIn(ctx context.Context, r *service) ([]float64, error) {
	// The second start restores the stores, so that they have no earlier versions.
	for range 2 {
		if err := r.WipeDisk(); err != nil {
			return nil, err
		}
		if _, err := b.startAndCatchUp(ctx, r.Replica); err != nil {
			return nil, err
		}
		if err := errors.Join(awaitIdle(ctx, r.Replica), stopReplica(r.Replica)); err != nil {
			return nil, err
		}
	}
	endings, endingBytes, err1 := b.latestRecords(ctx, r.prefix+endingsName)
	rows, rowBytes, err2 := b.latestRecords(ctx, r.prefix+tableName)
	disk, err3 := bytesOf(r.StateDir(), r.prefix+endingsName)
	if endings == 0 {
		return []float64{0, 0, rowBytes / rows}, errors.Join(err1, err2, err3)
	}
	return []float64{float64(disk) / endings, endingBytes / endings, rowBytes / rows}, errors.Join(err1, err2, err3)
}

// latestRecords returns the number of keys that have a value in a compacted topic, and the bytes of those keys and values.
func (b *endingsBench) latestRecords(ctx context.Context, topic string) (n, bytes float64, err error) {
	log, err := b.client.ReadAll(ctx, topic)
	latest := map[string][]byte{}
	for _, r := range slices.Concat(log...) {
		latest[string(r.Key)] = r.Value
	}
	for key, value := range latest {
		if value != nil && key != model.CheckpointRowKey {
			n++
			bytes += float64(len(key) + len(value))
		}
	}
	return n, bytes, err
}

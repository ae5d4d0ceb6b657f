package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/kafka"
	"deliverystat/model"
)

// The names of topics after their prefix.
const (
	inputName     = "delivery-events"
	tableName     = "latest-delivery-table"
	endingsName   = "delivery-endings"
	summariesName = "delivery-summaries"
)

// servedTicks are the last ticks of the month, which the service processes itself in 120 epochs.
const servedTicks = 640

// installMonth creates an installation, and replaces its logs by those of a month.
func (b *commandsBench) installMonth(ctx context.Context, perDay int) error {
	b.prefix = b.newPrefix()
	err := b.command(ctx, "topics", "create", "--topic-prefix="+b.prefix, "--events-topic="+b.prefix+inputName,
		fmt.Sprint("--partitions=", partitions), "--replication-factor=1", "--allow-unsafe")
	if err != nil {
		return err
	}
	for _, name := range []string{inputName, tableName, endingsName} { // both binaries must read the same logs
		frozen := map[string]string{"min.cleanable.dirty.ratio": "1", "retention.ms": "-1"}
		if err := b.client.Configure(ctx, b.prefix+name, frozen); err != nil {
			return err
		}
	}
	checkpoints, err := b.firstCheckpoints(ctx)
	if err != nil {
		return err
	}
	profile, _ := input.BuiltinProfile(input.BuiltinProfileName)
	rules, err := counting.ParseSettings(checkpoints[0].Settings, profile.Lifecycle())
	if err != nil {
		return err
	}
	if err := b.cluster.StopNode(1); err != nil {
		return err
	}
	b.month = newMonth(rules, perDay)
	if err := b.month.writeLogs(b.logDirs(""), checkpoints, b.month.ticks-servedTicks); err != nil {
		return err
	}
	if err := b.cluster.StartNode(1); err != nil {
		return err
	}
	return b.cluster.WaitReady(ctx)
}

// firstCheckpoints runs the service on the empty input, and returns its checkpoint rows.
func (b *commandsBench) firstCheckpoints(ctx context.Context) (rows []*model.CheckpointRow, err error) {
	if b.server, err = b.replica("one", b.prefix, b.prefix+inputName, endingsFlags(true)...); err != nil {
		return nil, err
	}
	if err := b.startServer(ctx); err != nil {
		return nil, err
	}
	if err := errors.Join(stopReplica(b.server), b.server.WipeDisk()); err != nil {
		return nil, err
	}
	logs, err := b.client.ReadAll(ctx, b.prefix+tableName)
	if err != nil {
		return nil, err
	}
	for _, log := range logs {
		row, err := stored.ReadCheckpointRow(log[len(log)-1].Value)
		if err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// measureLogs lets the service process the last epochs, and reports the size and the growth of each topic.
func (b *commandsBench) measureLogs(ctx context.Context) error {
	const warmUp = 160 // ticks in which the service still writes what its recovery has caused
	first := b.month.ticks - servedTicks
	if err := b.serveTicks(ctx, first, first+warmUp); err != nil {
		return err
	}
	names := []string{inputName, tableName, endingsName, "status-tallies", "count-per-status-table", summariesName}
	before := each(names, b.topicBytes)
	if err := b.serveTicks(ctx, first+warmUp, b.month.ticks); err != nil {
		return err
	}
	fmt.Printf("\nThe input has %.1f days.\n\n| topic | MB | growth, bytes per delivery |\n|---|---|---|\n",
		float64(b.month.inputTicks())/float64(b.month.perDay))
	for i, after := range each(names, b.topicBytes) {
		fmt.Printf("| `%s` | %.0f | %.0f |\n", names[i], after/1e6, (after-before[i])/(servedTicks-warmUp))
	}
	return nil
}

// serveTicks produces the events of some ticks, each epoch after the previous one is counted.
func (b *commandsBench) serveTicks(ctx context.Context, from, to int) error {
	var epoch []kafka.Record
	for tick := from; tick < to; tick++ {
		epoch = append(epoch, b.month.records(b.prefix+inputName, tick)...)
		if !endsEpoch(tick) && tick < to-1 {
			continue
		}
		offsets, err := b.client.Produce(ctx, epoch...)
		if err != nil {
			return err
		}
		for i, r := range epoch {
			sent := probe{partition: r.Partition, offset: offsets[i]}
			if err := (&service{Replica: b.server}).reflects(ctx, sent); err != nil {
				return err
			}
		}
		epoch = nil
	}
	return nil
}

// logDirs returns how the paths of a topic's partitions begin.
func (b *commandsBench) logDirs(name string) string {
	return filepath.Join(broker.DataDir(b.dir), b.prefix+name)
}

func (b *commandsBench) topicBytes(name string) (total float64) {
	files, _ := filepath.Glob(b.logDirs(name) + "-[0-9]/*.log") // the pattern is valid
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			total += float64(info.Size())
		}
	}
	return total
}

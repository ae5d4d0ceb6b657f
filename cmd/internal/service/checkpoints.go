package service

import (
	"context"
	"time"

	"golang.org/x/sync/singleflight"

	"deliverystat/kafka"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/monitor"
)

// checkpointsTimeout bounds one lookup of the source checkpoints. After a timeout the source's
// processor restarts; by then latest-delivery has advanced, so less input is left to scan.
const checkpointsTimeout = time.Minute

// checkpoints returns the lookup of processors.NormalizeConfig.SourceCheckpoints. The partitions of an
// assignment recover concurrently and share one result.
func (s *Service) checkpoints() func(context.Context) (monitor.SourceCheckpoints, error) {
	var flight singleflight.Group
	return func(ctx context.Context) (monitor.SourceCheckpoints, error) {
		found, err, _ := flight.Do("", func() (any, error) {
			ctx, cancel := context.WithTimeout(ctx, checkpointsTimeout)
			defer cancel()
			cluster, err := kafka.NewCluster(s.o.Client.Until(ctx), s.topics.Events)
			if err != nil {
				return nil, err
			}
			defer func() { _ = cluster.Close() }() // it only reads
			return table.SourceCheckpoints(ctx, cluster, &s.topics)
		})
		if err != nil {
			return nil, err
		}
		return found.(monitor.SourceCheckpoints), nil
	}
}

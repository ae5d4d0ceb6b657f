package exactlyonce

import (
	"context"
	"errors"
	"time"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

// yieldPartitions leaves the group while the disk is unwritable, even after deleting other members' state
// stores. Otherwise each attempt would rejoin, keep its partitions and fail again.
func (r *Runtime) yieldPartitions(ctx context.Context) {
	why := r.stores.Writable()
	if why != nil {
		n := 0
		for _, table := range r.cfg.tables() {
			n += r.stores.DeleteOthers(table)
		}
		if n > 0 {
			r.cfg.Logger.Warn("local disk is not writable; deleted state stores of partitions owned by other replicas", "partitions", n, "err", why)
			why = r.stores.Writable()
		}
	}
	if why == nil {
		return
	}
	r.cfg.Logger.Error("local disk is not writable; releasing partitions until it recovers", "err", why)
	if err := r.leave(ctx); err != nil {
		r.cfg.Logger.Warn("failed to leave consumer group; other members wait for the session timeout", "err", err)
	}
	for r.stores.Writable() != nil && backoff.Pause(ctx, time.Second) == nil {
	}
}

func (r *Runtime) leave(ctx context.Context) error {
	topics := r.cfg.Graph.AllEdges().Topics()
	c, err := kafka.NewCluster(r.cfg.Client.Until(ctx), topics[len(topics)-1])
	if err != nil {
		return err
	}
	_, err = Expel(ctx, c, r.cfg.group, r.cfg.Instance)
	return errors.Join(err, c.Close())
}

package service

import (
	"context"
	"fmt"
	"time"

	"deliverystat/cmd/internal/config"
	"deliverystat/internal/backoff"
	"deliverystat/model"
)

// guardUnusedTable watches a change that was accepted because the table had never counted. Such a change waits for the
// other processors, which may count deliveries meanwhile. Then guardUnusedTable returns the error that a new start
// would have. It returns nil once the table has the settings of this replica.
func (s *Service) guardUnusedTable(ctx context.Context, partitions int32) error {
	for backoff.Pause(ctx, time.Second) == nil {
		counts := s.views.Counts.Snapshot()
		if counts == nil || (!counts.Uniform && counts.EventTime == model.None) {
			continue
		}
		var change *config.Change
		rows, err := s.checkpointRows(ctx, partitions)
		if err == nil {
			change, err = config.ChangeOf(s.settings, rows, false)
		}
		if err != nil {
			s.log.Info("failed to read the settings of the table; retrying", "err", err)
			continue
		}
		if err := s.refusal(change); err != nil {
			return fmt.Errorf("the table has counted deliveries before all processors had the new settings: %w", err)
		}
		if change == nil {
			break
		}
	}
	return nil
}

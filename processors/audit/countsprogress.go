package audit

import (
	"context"
	"fmt"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
)

// CountsProgress returns the newest checkpoint row of the table count-per-status, nil if there is none.
func CountsProgress(ctx context.Context, client sarama.Client, table string) (*codecs.CountsProgress, error) {
	progress, err := newestProgress(ctx, client, table, 0, codecs.ReadCountsProgress)
	if err != nil {
		return nil, fmt.Errorf("reading the checkpoint of %s: %w", table, err)
	}
	return progress, nil
}

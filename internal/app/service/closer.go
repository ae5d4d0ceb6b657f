package service

import (
	"context"
	"errors"
	"fmt"

	"deliverystat/api"
	"deliverystat/codecs"
	"deliverystat/internal/commands/corrections"
	"deliverystat/processors"
	"deliverystat/processors/access"
	"deliverystat/views"
)

// closer implements api.Closer.
type closer struct {
	input      corrections.Closer
	deliveries *views.Deliveries
}

func (s *Service) closer() *closer {
	return &closer{corrections.Closer{Config: s.o.Client, Topic: s.topics.Events, Settings: s.settings, Logger: s.o.Logger}, s.views.Deliveries}
}

// Close implements api.Closer.
func (c *closer) Close(ctx context.Context, id string, status codecs.Status, mark *codecs.Correction) (codecs.Position, error) {
	row, partition, checkpointRow, err := c.deliveries.Row(id)
	switch {
	case err != nil:
		return codecs.Position{}, err
	case checkpointRow.Partitions == 0:
		return codecs.Position{}, fmt.Errorf("%w: %w", api.ErrCloseDenied, corrections.ErrUpgrading)
	case c.input.Settings.Lifecycle.Terminal(row.Winner.Status): // it has ended since the API read it
		return codecs.Position{}, nil
	}
	at, err := c.input.Close(ctx, id, partition, processors.StreamTimeOf(checkpointRow), &row.Winner, status, mark)
	if errors.As(err, new(*access.MissingError)) {
		err = fmt.Errorf("%w: %w", api.ErrCloseDenied, err)
	}
	return at, err
}

package service

import (
	"context"
	"errors"
	"fmt"

	"deliverystat/api"
	"deliverystat/codecs"
	"deliverystat/internal/corrections"
	"deliverystat/processors/access"
	"deliverystat/views"
)

// closer implements api.Closer.
type closer struct {
	input      corrections.Closer
	deliveries *views.Deliveries
}

func (s *Service) closer() *closer {
	return &closer{corrections.Closer{Config: s.o.Client, Topic: s.topics.Events, Settings: s.settings}, s.views.Deliveries}
}

// Close implements api.Closer.
func (c *closer) Close(ctx context.Context, id string, status codecs.Status, mark *codecs.Correction) (codecs.Position, error) {
	winner, partition, err := c.deliveries.LatestEvent(id)
	if err != nil {
		return codecs.Position{}, err
	}
	at, err := c.input.Close(ctx, id, partition, &winner, status, mark)
	if errors.As(err, new(*access.MissingError)) {
		err = fmt.Errorf("%w: %w", api.ErrCloseDenied, err)
	}
	return at, err
}

package service

import (
	"context"
	"errors"
	"fmt"

	"deliverystat/api"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/inspect/acl"
	"deliverystat/operations/repair/corrections"
)

// closer implements api.Closer.
type closer struct{ *Service }

// Close implements api.Closer.
func (s closer) Close(ctx context.Context, id string, status model.Status, mark *model.Correction) (model.Position, error) {
	row, partition, checkpointRow, err := s.views.Deliveries.Row(id)
	switch {
	case err != nil:
		return model.Position{}, err
	case counting.NeedsMigration(checkpointRow.Settings):
		return model.Position{}, fmt.Errorf("%w: %w", api.ErrCloseDenied, counting.ErrNotMigrated)
	case s.settings.Lifecycle.Terminal(row.Latest.Status): // it has ended since the API read it
		return model.Position{}, nil
	}
	input := corrections.Closer{Config: s.o.Client, Topic: s.topics.Events, Settings: s.settings, Logger: s.log}
	at, err := input.Close(ctx, id, partition, checkpointRow, &row.Latest, status, mark)
	if errors.As(err, new(*acl.MissingError)) {
		err = fmt.Errorf("%w: %w", api.ErrCloseDenied, err)
	}
	return at, err
}

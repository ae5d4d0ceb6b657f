package processors

import (
	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
)

// This file chooses [counting.Settings.PlainKeys]. A table gets that choice when it begins, or when it gains
// [counting.CopiesKeepKeys], and then keeps it. If partitions choose differently, the [Rollout] follows partition 0.

// ownSettings returns the settings and the decoder of the process, for a table that has plain keys or not.
func (c *LatestDeliveryConfig) ownSettings(plainKeys bool) (*counting.Settings, *input.Decoder) {
	if !plainKeys {
		return c.Settings, c.Decoder
	}
	s := *c.Settings
	s.PlainKeys = true
	return &s, c.Decoder.WithPlainKeys(true)
}

// mayHavePlainKeys reports whether a table without wrapped keys gets plain keys. In a single partition, no delivery can
// get two rows, so forwarding would only store each event twice.
func (d *deliveryState) mayHavePlainKeys() bool {
	return d.cfg.Forwarding != nil && d.cfg.Forwarding.Obstacle() == "" && d.assignment.Partitions > 1
}

// plainKeysAfter returns the choice for the settings that follow current. placedByID says that all rows of the table are
// known to be in the partition of their plain ID.
func (d *deliveryState) plainKeysAfter(current *counting.Settings, placedByID bool) bool {
	if current.Has(counting.CopiesKeepKeys) {
		return current.PlainKeys && d.cfg.Topics.OwnsInput()
	}
	return placedByID && d.mayHavePlainKeys()
}

// mayHaveWrappedKeys reports whether a partition, whose checkpoint row may be nil, may have a row that its plain ID does
// not lead to.
func mayHaveWrappedKeys(row *model.CheckpointRow) bool {
	return row != nil && counting.ValueOf(row.Described, counting.PlacedByID) == ""
}

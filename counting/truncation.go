package counting

import "deliverystat/model"

// TruncatedInput names an entry of model.CheckpointRow.Described. The entry says that the input partition has lost counted
// records, so a replay of the partition cannot reproduce the rows. Unlike the excess, the entry stays when the log has
// outgrown the position.
const TruncatedInput = "truncated-input"

// WasTruncated reports whether a checkpoint row has the entry [TruncatedInput].
func WasTruncated(row *model.CheckpointRow) bool { return ValueOf(row.Described, TruncatedInput) != "" }

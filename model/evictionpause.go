package model

// EvictionPause is a range of an input partition in which closed rows stayed beyond their due time, because the
// forwarded copies of old events were on their way. The records do not show that, so the checkpoint row tells a replay.
type EvictionPause struct {
	From  int64 // the first offset
	To    int64 // the offset after the last one, if Ended
	Ended bool
	// MaxClosed is the number of closed rows beyond which the partition evicts nevertheless.
	MaxClosed int64
	// EvictedBefore is the due time before which rows are evicted, as of the end of the pause or of the checkpoint row.
	EvictedBefore int64
}

// MaxEvictionPauses is how many pauses a checkpoint row records. Earlier ones are dropped.
const MaxEvictionPauses = 16

// CurrentPause returns the pause that has not ended, or nil.
func (p *CheckpointRow) CurrentPause() *EvictionPause {
	if n := len(p.Pauses); n > 0 && !p.Pauses[n-1].Ended {
		return &p.Pauses[n-1]
	}
	return nil
}

package processors

import (
	"fmt"
	"math"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
)

const (
	// sweptPerEpoch is how many endings one epoch checks for expiry, in about a millisecond.
	sweptPerEpoch = 2000
	// sweepsPerPeriod is the number of sweeps within --remember-endings, so expired endings add about 3% to the disk.
	sweepsPerPeriod = 32
)

// endingsLog keeps one partition of the endings topic consistent with the table, and deletes expired endings.
//
// Both topics are written in one transaction, but an operator can delete either, and brokers can lose records.
// So each epoch that writes endings ends in a marker, which the checkpoint row repeats. If the two disagree,
// a new generation begins, and no stored ending counts any more.
type endingsLog struct {
	state     model.Endings // its Reach, Until and InputStart follow from stream time
	markerDue bool

	sweeping bool
	sweepTo  int64  // the reach when the sweep began
	cursor   string // the last key that it has checked
}

// recover restores the log from a checkpoint row, which may be nil. lost reports that valid endings are missing.
// The reach of the partition then moves up to its eviction watermark, as in a table that never had any.
func (x *endingsLog) recover(p *partition, a *exactlyonce.Assignment, row *model.CheckpointRow) (lost bool, err error) {
	var generation, epochs int64
	marker, err := a.Side.Get(model.CheckpointRowKey)
	if marker != nil {
		generation, epochs, err = stored.ReadEndingsMarker(marker)
	}
	if err != nil {
		return false, fmt.Errorf("reading the marker of the endings: %w", err)
	}
	lost = row != nil && row.Endings.Generation == 0 && epochs > 0 // the table had endings before this row
	if row != nil && row.Endings.Generation > 0 {
		x.state = row.Endings
	} else if row == nil && a.Inputs[0].LogStart > 0 {
		p.stream.InputStart = counting.NoRecordYet
	}
	if was := x.state; was.Generation == 0 || was.Generation != generation || was.Epochs != epochs || was.LogStart < a.SideLogStart {
		x.state = model.Endings{Generation: max(was.Generation, generation) + 1, LogStart: a.SideLogStart, Swept: model.None}
		if x.markerDue = true; row != nil {
			x.state.From = row.Position
		}
		lost = lost || was.Generation > 0 && was.Until != model.None
		p.stream.Reach = max(p.stream.Reach, p.stream.Watermark)
	}
	if x.state.CompleteFrom == 0 {
		x.state.CompleteFrom = 1
		if row != nil {
			x.state.CompleteFrom += row.Position
		}
	}
	p.ended.generation, p.ended.readCommitted = x.state.Generation, a.Side.Get
	return lost, nil
}

// sweep deletes some expired endings, and the expired deliveries in the endings of reused IDs. Lookups ignore those already,
// so no result depends on when they are deleted. Retention by the brokers would follow the wall clock.
func (x *endingsLog) sweep(p *partition, table exactlyonce.Table) error {
	reach := p.settings.Reach(p.stream)
	if !x.sweeping {
		if x.state.Swept != model.None && reach <= counting.AddDuration(x.state.Swept, max(p.settings.RememberEndings, p.settings.Lateness)/sweepsPerPeriod) {
			return nil
		}
		x.sweeping, x.sweepTo, x.cursor = true, max(reach, 0), ""
	}
	endings, err := table.Scan(x.cursor, sweptPerEpoch)
	if err != nil {
		return fmt.Errorf("scanning the endings: %w", err)
	}
	for _, e := range endings {
		x.cursor = e.Key
		if _, rewritten := p.running.endings.find(e.Key); rewritten || e.Key == model.CheckpointRowKey {
			continue
		}
		// A record that cannot be decoded is not from this program, and must not stop the partition.
		if valid, _ := p.endingCodec.Load(e.Value, x.state.Generation, reach); !valid {
			p.running.endings.put(e.Key, nil)
		} else if p.endingCodec.ForgetExpired(reach) {
			p.putEnding(stored.EndingID(e.Key), p.encodeEnding(p.endingCodec.Row()))
		}
	}
	if len(endings) < sweptPerEpoch {
		x.sweeping, x.state.Swept = false, x.sweepTo
	}
	return nil
}

// endEpoch gives an epoch that has ended its marker, if it needs one, and returns the state for its checkpoint row.
func (x *endingsLog) endEpoch(p *partition, ep *epoch) model.Endings {
	if len(ep.endings.all) > 0 || x.markerDue {
		x.state.Epochs++
		ep.endingsMarker, x.markerDue = stored.AppendEndingsMarker(nil, x.state.Generation, x.state.Epochs), false
	}
	x.state.Reach, x.state.Until, x.state.InputStart = p.settings.Reach(p.stream), model.None, p.stream.InputStart
	if p.stream.Watermark != model.None {
		x.state.Until = math.MaxInt64
	}
	return x.state
}

package notify

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"deliverystat/codecs"
	"deliverystat/health/comparison"
	"deliverystat/health/handover"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// Table has the deliveries, as views.Deliveries does.
type Table interface {
	Attention(ctx context.Context, limits *model.Limits, clock model.Clocks, yield func(id []byte, status model.Status, stuck bool, promise model.Punctuality)) (ready bool)
	Get(id string) (delivery model.Delivery, at model.Reflected, found, ready bool)
	Row(id string) (row *model.Row, partition int32, checkpoint *model.CheckpointRow, err error)
}

// Facts are the inputs of a round.
type Facts struct {
	Now time.Time
	// ReadUntil is the time up to which the table reflects the input and ReadSources, and CompleteUntil the time up to which
	// their producers have presumably sent their events. Each is zero if it is unknown.
	ReadUntil, CompleteUntil time.Time
	ReadSources              []string
	UnreadSources            []string  // of which it is unknown how far the table reflects them
	ProfileChangedAt         time.Time // zero unless the rows await reread

	// These are as in [warnings.Completeness]. They are zero if CompleteUntil is.
	YoungUntil time.Time
	Sources    []warnings.SourceCompleteness

	Dependencies *handover.Dependencies // or nil

	Table        Table
	RowsMissing  bool          // a delivery that the table lacks may still be live
	Limits       *model.Limits // immutable; each version has its own
	RulesVersion int64         // of the desk state that Limits are from
	Claims       map[string]model.Claim
	Warnings     []model.Warning
	Doubts       []warnings.Doubt
	Comparison   *comparison.Record // or nil
	Rejected     int64              // outstanding events
}

// Batch is the content of one transaction.
type Batch struct {
	Notifications []codecs.Notification
	Open          []Record

	bytes int // of the notifications; the records of Open are smaller
}

// add appends a notification, and the condition that is open after it, which may be nil.
func (b *Batch) add(n *codecs.Notification, open any) {
	encoded, _ := json.Marshal(n) // the commit reports an error
	b.bytes += len(n.DeliveryID) + len(encoded)
	b.Notifications = append(b.Notifications, *n)
	b.Open = append(b.Open, Record{n.Kind + "/" + n.DeliveryID, open})
}

// ErrNotReady ends a round that could not read the table. The state stays valid.
var ErrNotReady = errors.New("the deliveries are being restored or indexed")

const (
	// maxBatchBytes ends a transaction after the current delivery. Such a transaction needs only one request to each
	// broker. Under a write quota, a second request could be held back until the transaction has timed out.
	maxBatchBytes = 192 << 10
	// heartbeat is how often the checkpoint is written while nothing changes. That also shows a writer that it was fenced.
	heartbeat = time.Minute
	// maxAbsence is longer than a failover or an upgrade. After a longer time without a writer, notifications were switched off.
	maxAbsence = time.Hour
)

// Round advances the clocks, and commits the notifications that are due at them.
func (s *State) Round(ctx context.Context, f *Facts, commit func(*Batch) error) error {
	s.round++
	s.now, s.readUntil = f.Now, f.ReadUntil
	s.seenBefore, s.seen = s.seen, map[string]sighting{}
	s.timings = map[origin]timing{}
	s.adoptRules(f)
	if s.notePauses(f) {
		s.readUntil = time.Time{}
	}
	s.advance(f)
	if s.checkpoint.At.IsZero() {
		return nil
	}
	var batch Batch
	flush := func() error {
		s.checkpoint.WrittenAt = f.Now.UTC()
		s.checkpoint.InDoubt = s.inDoubt
		batch.Open = append(batch.Open, Record{CheckpointKey, s.checkpoint})
		err := commit(&batch)
		batch = Batch{}
		return err
	}
	ids, ready := s.differences(ctx, f)
	for i := 0; i < len(ids) && ready; i++ {
		ready = s.compare(ids[i], f, &batch)
		if batch.bytes >= maxBatchBytes {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	if ready { // only now, or what an interrupted round has left would be backdated
		for _, c := range s.checkpoint.clocks() {
			c.NewsSince = later(c.NewsSince, c.At)
		}
		s.timingsBefore = s.timings
		s.former = slices.DeleteFunc(s.former, func(r rules) bool { return !r.until.After(s.checkpoint.slowest()) })
	}
	if len(batch.Open) > 0 || f.Now.Sub(s.checkpoint.WrittenAt) >= heartbeat {
		if err := flush(); err != nil {
			return err
		}
	}
	if !ready {
		return ErrNotReady
	}
	return nil
}

// adoptRules makes the rules of a round the current ones, and remembers what tells news from their change.
func (s *State) adoptRules(f *Facts) {
	c, before := &s.checkpoint, s.rules.limits
	if f.Limits == before {
		return
	}
	s.rules.limits = f.Limits
	thresholds, _ := json.Marshal(f.Limits) // it cannot fail; the version stands for the calendars, which it omits
	hash := xxhash.Sum64(thresholds) + uint64(f.RulesVersion)
	changed := hash != c.Rules
	if changed {
		c.Rules, c.RulesChangedAt = hash, f.Now.UTC()
	}
	switch newWriter := before == nil; {
	case newWriter && f.Now.Sub(c.WrittenAt) > maxAbsence:
		c.backdateUntil(f.Now)
	case newWriter: // it does not know the former rules, so whatever was due when they changed may have been due because of that
		c.backdateUntil(c.RulesChangedAt)
	case changed:
		s.former = append(s.former, rules{before, f.Now})
	}
}

// differences returns the deliveries for which the index disagrees with the open notifications, and from time to
// time those with a notification in doubt. Only their rows are read.
func (s *State) differences(ctx context.Context, f *Facts) (ids []string, ready bool) {
	clocks := func(mark model.SourceMark, status model.Status) int64 {
		return s.timingOf(origin{mark, status}, f).clock.UnixNano()
	}
	ready = f.Table.Attention(ctx, s.rules.limits, clocks, func(id []byte, status model.Status, isStuck bool, promise model.Punctuality) {
		d := s.open[string(id)]
		if d == nil {
			ids = append(ids, string(id))
			return
		}
		for k, holds := range [numKinds]bool{isStuck, promise == model.AtRisk, promise == model.Overdue} {
			if c := d.conditions[k]; holds != (c != nil) || holds && !c.covers(kind(k), s.lifecycle.Name(status)) {
				return
			}
		}
		d.confirmed = s.round
	})
	review := !s.now.Before(s.reviewAt)
	if review {
		s.reviewAt = s.now
	}
	for id, d := range s.open {
		switch {
		case d.confirmed != s.round:
			ids = append(ids, id)
		case review && slices.ContainsFunc(d.conditions[:], (*condition).awaitsEvidence):
			ids = append(ids, id)
			s.reviewAt = s.reviewAt.Add(reviewPerRow)
		}
	}
	return ids, ready
}

// compare adds the changes of one delivery to the batch. Its row decides, because it may be newer than the index was.
func (s *State) compare(id string, f *Facts, batch *Batch) (ready bool) {
	row, _, found, ready := f.Table.Get(id)
	if !ready || !found && f.RowsMissing {
		return ready
	}
	var open [numKinds]*condition
	if known := s.open[id]; known != nil {
		open = known.conditions
	}
	var inTable *model.Delivery
	if found {
		inTable = &row
	}
	d := s.judge(inTable, open, f)
	var object *codecs.DeliveryObject
	if found {
		object = new(codecs.BriefDeliveryObject(s.lifecycle, &row, f.Claims, f.Limits, d.clock.UnixNano()))
	}
	record := func(k kind, c *condition, state, reason string, doubts []model.Warning) *codecs.Notification {
		return &codecs.Notification{
			ID: c.ID, DeliveryID: id, Kind: Kinds()[k], State: state, Reason: reason, DueAt: c.DueAt, JudgedAt: d.clock,
			Backdated: c.Backdated, Safe: !c.Backdated && !c.InDoubt, Doubts: doubts,
			Warnings: append([]model.Warning{}, f.Warnings...), RejectedEvents: f.Rejected, Delivery: object,
		}
	}
	for k := range numKinds {
		cleared, next := s.change(k, open[k], d, f)
		if cleared != "" {
			s.set(id, k, nil)
			batch.add(record(k, open[k], Cleared, cleared, nil), nil)
		}
		if next != nil {
			doubts := s.doubtsAbout(k, next, d, f)
			next.noteDoubts(doubts)
			s.noteRejected(next, d.Delivery, f)
			s.set(id, k, next)
			batch.add(record(k, next, Raised, next.Reason, doubts), next)
		}
	}
	return true
}

// change returns the reason for which the open condition of a kind ends, or "", and the condition to raise, or nil.
// open is nil if there is none.
func (s *State) change(k kind, open *condition, d *judged, f *Facts) (cleared string, next *condition) {
	if open != nil {
		cleared = s.clearedBy(k, open, d)
	}
	switch {
	case d.Delivery == nil || d.Closed:
	case open != nil && cleared == "":
		if safe := s.successor(k, open, d, f); safe != nil {
			return doubtEnded, safe
		}
	default:
		if c := s.raise(k, d, f); c != nil && s.mayRaise(Kinds()[k]+"/"+d.ID, c) {
			return cleared, c
		}
	}
	return cleared, nil
}

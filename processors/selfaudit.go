package processors

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"os"
	"time"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
)

// maxFirstAuditDelay is the time after an assignment within which all its partitions are audited
// once, unless audits are more frequent than that.
const maxFirstAuditDelay = time.Minute

// selfAudit checks the counts of one partition of the first stage during one assignment. It
// compares them twice, each time at one position of the input:
//
//   - With the counts in the table of the second stage. An audit begins with a full tally
//     that comes after the changes of its epoch. So it changes nothing in the second stage,
//     unless the table is wrong. In that case it also corrects the table.
//   - With the rows. They are counted in the background, in a snapshot of the table that is
//     taken when that epoch is committed. If the counts differ, the attempt ends with an
//     error. The next one counts all rows again and corrects the rest by a full tally.
//
// The result is sent with a tally, so that every replica can report it.
type selfAudit struct {
	cfg       *LatestDeliveryConfig
	settings  *counting.Settings
	log       *slog.Logger
	partition int32

	due     time.Time           // time of the next audit
	counted []model.ScopeCounts // the running counts to compare with; nil if no audit is beginning
	done    chan struct{}       // closed at the end of the running recount; nil if there is none
	result  *model.Audit        // of the recount; nil if it failed
}

// start schedules the audits of an assignment. Each partition has its own time.
func (a *selfAudit) start(cfg *LatestDeliveryConfig, settings *counting.Settings, at *exactlyonce.Assignment, log *slog.Logger) {
	a.cfg, a.settings, a.log, a.partition = cfg, settings, log, at.Partition
	first := min(a.cfg.AuditEvery, maxFirstAuditDelay)
	a.due = a.cfg.Now().Add(first * time.Duration(at.Partition+1) / time.Duration(at.Partitions))
}

// resume keeps a rebalance from postponing the audit of counts that outlive it.
func (a *selfAudit) resume(former *selfAudit) {
	switch {
	case former.done != nil: // the result of its running recount is discarded
		a.due = a.cfg.Now()
	case former.due.Before(a.due):
		a.due = former.due
	}
}

// begins reports whether an audit must begin now.
func (a *selfAudit) begins(now time.Time) bool {
	if a.cfg.AuditEvery == 0 || now.Before(a.due) || a.done != nil {
		return false
	}
	a.due = now.Add(a.cfg.AuditEvery)
	return true
}

// committed starts the recount if the committed epoch has begun an audit.
func (a *selfAudit) committed(at *exactlyonce.Assignment) {
	counted := a.counted
	if counted == nil {
		return
	}
	a.counted = nil
	checkpointRow, err := readCheckpointRow(at.Table) // the epoch has one
	if err != nil {
		a.log.Warn("audit skipped", "err", err)
		return
	}
	_, rows, failed := at.Rows()
	done := make(chan struct{})
	a.done = done
	go func() {
		defer close(done)
		recounted, err := RecountTally(a.settings, counting.StreamTimeOf(checkpointRow), rows)
		if row, ok := errors.AsType[*rowError](err); ok {
			err = row.err // logs have no delivery IDs
		}
		switch err = cmp.Or(failed(), err); {
		case errors.Is(err, os.ErrClosed): // by a shutdown or a rebalance, after which the next owner audits the partition
			a.log.Info("audit interrupted because the state store was closed")
		case err != nil:
			a.log.Warn("audit skipped", "err", err)
		default:
			a.result = &model.Audit{Rows: difference(recounted, counted)}
		}
	}()
}

// takeResult returns the result of an audit once, or nil if there is no new one. If rows and
// running counts differ, it returns an error that ends the attempt, and the next attempt
// finds the result.
func (a *selfAudit) takeResult() (*model.Audit, error) {
	if known, ok := a.cfg.drifts.LoadAndDelete(a.partition); ok {
		return known.(*model.Audit), nil
	}
	select {
	case <-a.done: // blocks if it is nil
	default:
		return nil, nil
	}
	result := a.result
	a.done, a.result = nil, nil
	if result == nil {
		return nil, nil
	}
	result.At = a.cfg.Now().UnixNano()
	if len(result.Rows) == 0 {
		return result, nil
	}
	a.log.Error("running counts differ from the rows; recounting all rows", "recounted_minus_counted", result.Rows)
	a.cfg.drifts.Store(a.partition, result)
	return nil, fmt.Errorf("audit of partition %d: recounted rows minus running counts: %+v", a.partition, result.Rows)
}

// RecountTally counts the rows of a partition at a given stream time. It returns all scopes of a full tally, the reserved
// ones included.
func RecountTally(s *counting.Settings, at counting.StreamTime, rows iter.Seq2[string, []byte]) ([]model.ScopeCounts, error) {
	t := newTally(s, &at)
	var row stored.RowBuffer
	for key, value := range rows {
		if key == model.CheckpointRowKey {
			continue
		}
		r, err := s.ReadRow(&row, value)
		if err != nil {
			return nil, &rowError{key, err}
		}
		if d := (delivery{RowState: s.RowState(r, at), row: r}); !d.Evicted {
			d.scopes = t.setOf(&d, 0)
			t.add(&d, +1)
		}
	}
	return t.flush(true), nil
}

// rowError is a row that cannot be decoded.
type rowError struct {
	id  string
	err error
}

func (e *rowError) Error() string {
	return fmt.Sprintf("reading the row of delivery %q: %v", e.id, e.err)
}
func (e *rowError) Unwrap() error { return e.err }

// difference returns a − b by status, each from the scope where it is greatest.
func difference(a, b []model.ScopeCounts) []model.StatusCount {
	other := make(map[string][]model.StatusCount, len(b))
	for _, sc := range b {
		other[sc.Scope] = normalCounts(sc.Counts)
	}
	var all []model.StatusCount
	for _, sc := range a {
		all = model.GreaterDifference(all, addCounts(normalCounts(sc.Counts), other[sc.Scope], -1))
		delete(other, sc.Scope)
	}
	for _, counts := range other {
		all = model.GreaterDifference(all, addCounts(nil, counts, -1))
	}
	return all
}

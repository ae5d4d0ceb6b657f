package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"deliverystat/desk"
	"deliverystat/desk/store"
	"deliverystat/health/comparison"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/repair/corrections"
)

// ParseInterval reads the flag --record, which is the time until the next run. The result is 0 for "once".
func ParseInterval(text string) (time.Duration, error) {
	if text == "once" {
		return 0, nil
	}
	interval, err := humanize.ParseDuration(text)
	if err != nil || interval < time.Second {
		return 0, fmt.Errorf("want the time until the next run, such as 15m or 1d, or once, got %.64q", text)
	}
	return interval, nil
}

// Recorder stores the verdicts of runs in the desk topic.
type Recorder struct {
	Topic *store.Topic
	// ReadFacts reads the state of the deployment, from which its warnings are derived.
	ReadFacts func(context.Context) (FactsWith, error)
}

// FactsWith returns the facts of a deployment, combined with a state of its desk topic.
type FactsWith func(*desk.State) *warnings.Facts

// verdict returns the run to record. Corrected differences are left out. Intended differences, such as a delivery that
// an operator has closed by hand, are only counted in LeftOut.
func (r *Report) verdict() *comparison.Run {
	run := &comparison.Run{Keys: map[string][]uint32{}, Result: comparison.Result{
		ComparedAt: r.asOf.UTC(), Live: int64(max(r.live, r.exportedLive)), Causes: map[string]int64{}, NotProved: r.unproved, Coverage: r.coverage,
	}}
	run.NewestRow, run.Stall, run.Dated = r.newestRow, r.stall, r.dated
	run.Attributes, run.Protected = r.Attributes.verdict(), int64(r.Protected)
	run.ContradictedLive = slices.Clone(r.timelessLive)
	for _, d := range r.timelessLive {
		run.Contradicted = append(run.Contradicted, d.ID)
	}
	for i := range r.Differences {
		d := &r.Differences[i]
		if d.Corrected {
			run.Repaired++
			continue
		}
		if d.forgotten {
			run.Forgotten++
		}
		if d.intended {
			run.LeftOut++
			continue
		}
		run.Suspect = run.Suspect || d.left == leftLargeShare || d.left == leftByGuard
		run.Causes[d.Cause]++
		run.Keys[d.Cause] = append(run.Keys[d.Cause], d.key())
		run.Contradicted = append(run.Contradicted, d.ID)
		if d.live {
			run.ContradictedLive = append(run.ContradictedLive, comparison.LiveDelivery{ID: d.ID, Status: d.tableStatus})
		}
		if d.line == 0 {
			run.Absent++
		}
	}
	return run
}

// key identifies a difference across runs: two runs give the same key if a delivery differs in the same way. The key of
// a wrong dimension or time omits the status, because that fault persists while the status advances.
func (d *Difference) key() uint32 {
	way := d.kind.name()
	if d.kind == otherStatus || d.kind == liveOnlyHere {
		way += " " + d.exportStatus + " " + d.tableStatus
	}
	return uint32(xxhash.Sum64String(d.ID + "\x00" + way))
}

// RecordRefusal records the refusal if err comes from the guard zone or ids, because the events may be at fault as well
// as the export. The result is the error that the command returns.
func (r *Recorder) RecordRefusal(ctx context.Context, err error, o *Options) error {
	refused, byGuard := errors.AsType[*refusedError](err)
	refusal, _ := errors.AsType[*corrections.Refusal](err)
	if !byGuard || refusal.Guard != corrections.GuardZone && refusal.Guard != corrections.GuardIDs {
		return err
	}
	run := &comparison.Run{Result: comparison.Result{ComparedAt: refused.asOf.UTC()}, Refused: refusal.Reason}
	run.OtherIDs = refusal.Guard == corrections.GuardIDs
	_, recordErr := r.store(ctx, run, o)
	if recordErr != nil {
		return errors.Join(err, recordErr)
	}
	return fmt.Errorf("%w; only this refusal was recorded", err)
}

// Record stores the verdict of a report, and adds notes about the verdict to the report. The result is an error if the
// stored verdict raises a warning in API responses, unless that warning is acknowledged.
func (r *Recorder) Record(ctx context.Context, report *Report, o *Options) error {
	run := report.verdict()
	if o.AsOf.IsZero() {
		run.Saved = o.Saved
	}
	stored, err := r.store(ctx, run, o)
	if err != nil {
		return err
	}
	verdict := stored.state.Comparison()
	if verdict.ComparedAt.Equal(run.ComparedAt) {
		report.Notes = append(report.Notes, describeVerdict(run))
	} else {
		report.Notes = append(report.Notes, "nothing was recorded, because the recorded export is newer: "+verdict.ComparedAt.Format(time.RFC3339))
	}
	if len(stored.ended) > 0 {
		report.Notes = append(report.Notes, "two comparisons without differences have ended the warnings "+strings.Join(stored.ended, ", "))
	}
	incident, w, holds := warnings.OfComparison(verdict)
	switch {
	case !holds:
		return nil
	case stored.state.Acknowledgment(&incident) != nil:
		report.Notes = append(report.Notes, "the warning "+w.Type+" is acknowledged")
		return nil
	}
	return errors.New(warnings.Line(&w))
}

func describeVerdict(run *comparison.Run) string {
	text := "recorded " + humanize.Count(run.Differences(), "difference")
	if run.Repaired > 0 {
		text += fmt.Sprintf(" and %d repaired", run.Repaired)
	}
	if run.LeftOut > 0 {
		text += fmt.Sprintf(", without the %d that are forgotten, ended by hand, protected or final", run.LeftOut)
	}
	if run.Differences() > 0 {
		text += fmt.Sprintf("; responses warn if %d or more last for two runs", run.Threshold())
	}
	return text
}

// stored is the result of a change of the desk topic.
type stored struct {
	state *desk.State
	ended []string // the types of the warnings that the change has acknowledged
}

// store commits the verdict of a run to the desk topic. The same change acknowledges the warnings that two comparisons
// without differences have disproved.
func (r *Recorder) store(ctx context.Context, run *comparison.Run, o *Options) (result stored, err error) {
	factsWith, err := r.ReadFacts(ctx)
	if err != nil {
		return result, fmt.Errorf("reading the warnings: %w", err)
	}
	run.Interval, run.Now = o.Interval, time.Now().UTC()
	result.state, err = r.Topic.Change(ctx, &desk.State{}, func(state *desk.State) ([]desk.Record, error) {
		next := comparison.Next(state.Comparison(), run)
		facts := factsWith(state)
		coverage, before := comparison.Disproved(state.Comparison(), next)
		disproved := slices.DeleteFunc(warnings.Disproved(facts, coverage, before), func(in model.Incident) bool {
			return state.Acknowledgment(&in) != nil
		})
		result.ended = typesOf(disproved)
		if len(disproved) == 0 {
			return state.SetComparison(next), nil
		}
		acknowledgment := desk.Acknowledgment{By: o.By, At: run.Now, Note: "two comparisons with the database found no differences"}
		return append(state.SetComparison(next), state.Acknowledge(acknowledgment, disproved, warnings.Incidents(facts))...), nil
	})
	if kafka.Forbidden(err) {
		return result, exit.With(exit.Usage, fmt.Errorf("recording the verdict needs the ACLs of deliverystat topics acls --roles=corrections: %w", err))
	}
	if err != nil {
		return result, fmt.Errorf("recording the verdict: %w", err)
	}
	return result, nil
}

func typesOf(incidents []model.Incident) (types []string) {
	for i := range incidents {
		types = append(types, warnings.CauseOf(&incidents[i]).Type)
	}
	slices.Sort(types)
	return slices.Compact(types)
}

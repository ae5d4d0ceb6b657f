package reread

import (
	"context"
	"fmt"
	"slices"
	"time"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/table"
)

// A processor that has just restarted reports its profiles with its first tally, which is the counts of one partition.
// compareSources waits this long for that tally.
const (
	tallyTimeout  = 3 * time.Second
	tallyInterval = 100 * time.Millisecond
)

// compareSources returns the sources of a running processor. differ is true if the owner of any partition has another
// hash of the sources and their profiles than the command has.
func (r *run) compareSources(ctx context.Context) (sources string, differ bool, err error) {
	for deadline := time.Now().Add(tallyTimeout); ; {
		counted, err := table.CountedPartitions(ctx, r.table.Client, &r.table.Topics)
		if err != nil {
			return "", false, err
		}
		i := slices.IndexFunc(counted, func(c model.PartitionCounts) bool { return c.SourcesHash != r.SourcesHash })
		switch {
		case i < 0 && len(counted) > 0:
			return counted[0].Sources, false, nil
		case time.Now().Before(deadline):
			if err := backoff.Pause(ctx, tallyInterval); err != nil {
				return "", false, err
			}
		case i < 0:
			return "", false, exit.With(exit.Usage, fmt.Errorf("%s is empty: start deliverystat serve, and wait until it is ready", r.table.Topics.CountsTable))
		default:
			return counted[i].Sources, true, nil
		}
	}
}

// readsDifferently reports whether the processor that has written a checkpoint row has another profile than the run.
func (r *run) readsDifferently(row *model.CheckpointRow) bool {
	mapsOtherAttributes := len(r.attributeHashes.Changed(replacement.AttributeReadingsIn(row).Current)) > 0
	return mapsOtherAttributes || len(r.profileHashes.Changed(replacement.RecordedIn(row))) > 0
}

// chooseProfile sets the decoder of the input. The decoder follows the table's profile, unless a dry run tries out the
// profile that was given to the command.
func (r *run) chooseProfile() (err error) {
	settings := r.table.Settings
	if _, err = r.table.Profiles.ParseSettings(settings.Values()); err == nil {
		r.input, err = r.table.Profiles.NewDecoder(settings)
	}
	if r.DefaultProfile && err == nil { // a built-in profile need not be named
		return nil
	}
	own := r.Input
	switch differs := own.Mapping() != settings.Mapping || !countAlike(own.Lifecycle(), settings.Lifecycle); {
	case differs && r.DryRun:
		r.table.TryProfile(own)
		r.input, r.trial, r.report.NeedsRestart, err = own, true, true, nil
		r.report.Notes = append(r.report.Notes, "the processors have another profile: restart them with this one, which may already correct some deliveries, and run the command without --dry-run")
	case differs && err == nil:
		r.report.Notes = append(r.report.Notes, "--profile was ignored, because the processors run another one: to apply it, restart them with it, and run the command again")
	}
	return err
}

// countAlike reports whether two lifecycles differ at most in their labels.
func countAlike(a, b *model.Lifecycle) bool {
	return a.Version() == b.Version() && a.ArrivalMarks() == b.ArrivalMarks() && a.OutcomeMarks() == b.OutcomeMarks()
}

// hasOutdatedAttributes reports whether an earlier mapping has read attributes of a partition.
func (r *run) hasOutdatedAttributes(partition int32) bool {
	return len(replacement.AttributeReadingsIn(r.rows[partition]).Outdated) > 0
}

// endAttributeNote tells the processor of a partition that the attributes follow the current mappings, if its
// checkpoint row says otherwise and the run has read all that it can.
func (r *run) endAttributeNote(partition int32) {
	isComplete := r.Since.IsZero() || r.scope.changed()
	if isComplete && r.hasOutdatedAttributes(partition) {
		r.report.settles = true
		r.addHeader(partition, kafka.Header{Key: []byte(replacement.AttributesHeader), Value: []byte(r.attributeHashes.String())})
	}
}

// endRulesNote tells the processor of a partition that the earlier events follow the current rules, if its checkpoint
// row says otherwise and the run has read all records.
func (r *run) endRulesNote(partition int32) {
	if change := counting.RuleChangeIn(r.rows[partition]); r.scope.whole && change.AwaitsReread {
		r.report.settles = true
		r.addHeader(partition, kafka.Header{Key: []byte(counting.RulesHeader), Value: []byte(change.ID())})
	}
}

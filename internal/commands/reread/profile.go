package reread

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/base/exit"
	"deliverystat/internal/commands/corrections"
	"deliverystat/internal/domain/replacement"
	"deliverystat/processors/audit"
	"deliverystat/processors/kafka"
)

// A processor that has just restarted names its profiles in its first tally.
const (
	tallyTimeout  = 3 * time.Second
	tallyInterval = 100 * time.Millisecond
)

// ProfileError means that a processor has other sources or source profiles than the command. The table
// would then have one reading of the old events, and another of the new ones.
type ProfileError struct {
	Sources string // of that processor, comma-separated
}

// Error implements error.
func (e *ProfileError) Error() string {
	return fmt.Sprintf("the --sources or their profiles differ from those of the running processors (sources: %s): "+
		"restart all processors with the new profile first, and run reread with the same settings", cmp.Or(e.Sources, "none"))
}

// checkProfile returns a *ProfileError unless the owners of all partitions read the sources as the command does.
func (r *run) checkProfile(ctx context.Context) error {
	tables := audit.Source{Client: r.table.Client, Topics: r.table.Topics}
	for deadline := time.Now().Add(tallyTimeout); ; {
		counted, err := tables.CountedPartitions(ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(counted, func(c codecs.PartitionCounts) bool { return c.SourcesHash != r.SourcesHash })
		switch {
		case i < 0 && len(counted) > 0:
			return r.checkReadings(ctx, counted[0].Sources)
		case time.Now().Before(deadline):
			if err := kafka.Pause(ctx, tallyInterval); err != nil {
				return err
			}
		case i < 0:
			return exit.With(exit.Usage, fmt.Errorf("%s is empty: start deliverystat serve, and wait until it is ready", r.table.Topics.CountsTable))
		case counted[i].SourcesHash == 0:
			return exit.With(exit.Usage, corrections.ErrUpgrading)
		default:
			return exit.With(exit.Usage, &ProfileError{counted[i].Sources})
		}
	}
}

// checkReadings compares what the hash of the sources leaves out, such as promised_by.
func (r *run) checkReadings(ctx context.Context, sources string) error {
	if err := r.refresh(ctx); err != nil {
		return err
	}
	// A table without endings reads fewer fields than processors that are about to enable them.
	if !r.trial && whyOnlyAdd(r.rows) == "" && slices.ContainsFunc(r.rows, r.readsDifferently) {
		return exit.With(exit.Usage, &ProfileError{sources})
	}
	return nil
}

// readings returns those of the topics that the run reads.
func (r *run) readings() replacement.Readings {
	all := replacement.Readings{"": r.input.Reading()}
	for source := range r.readers {
		all[source] = r.Decoders[source].Under(r.table.Settings.SourceRules()).Reading()
	}
	return all
}

// readsDifferently reports whether the processor that has written a checkpoint row has another profile than the run.
func (r *run) readsDifferently(row *codecs.Progress) bool {
	return len(r.readings().Changed(replacement.RecordedIn(row))) > 0
}

// chooseProfile sets the decoder of the input. That is the table's, unless a dry run tries the command's.
func (r *run) chooseProfile() (err error) {
	table := r.table.Settings
	if _, err = r.table.Profiles.ParseSettings(table.Values()); err == nil {
		r.input, err = r.table.Profiles.NewDecoder(table)
	}
	if r.DefaultProfile && err == nil { // a built-in profile need not be named
		return nil
	}
	own := r.Input.Under(table.Rules)
	switch differs := own.Mapping() != table.Mapping || own.Lifecycle().Version() != table.Lifecycle.Version(); {
	case differs && r.DryRun:
		tried := *table
		tried.Lifecycle = own.Lifecycle()
		tried.SetDecoder(own)
		r.table.Settings, r.input, r.trial, err = &tried, own, true, nil
		r.report.Notes = append(r.report.Notes, "the processors have another profile: restart them with this one, which may already correct some deliveries, and run the command without --dry-run")
	case differs && err == nil:
		r.report.Notes = append(r.report.Notes, "--profile was ignored, because the processors run a built-in one: to apply it, restart them with it, and run the command again")
	}
	return err
}

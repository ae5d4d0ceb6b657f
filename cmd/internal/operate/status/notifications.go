package status

import (
	"context"
	"slices"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
	"deliverystat/kafka"
	"deliverystat/notify"
	"deliverystat/notify/notifier"
)

func (in *inspection) checkNotifications(ctx context.Context, facts *warnings.Facts) error {
	n := &in.report.Notifications
	n.Enabled = in.settings.Notify && in.cluster.Require(in.topics.Notifications, in.topics.OpenNotifications) == nil
	if !n.Enabled {
		return nil
	}
	waits := deployment.WaitsOf(facts, in.topics.Events)
	in.addPauses(waits.Pauses)
	in.addAwaited(waits.Sources, facts.Now)
	in.addDoubts(facts)
	last, err := notifier.LastProgress(ctx, in.cluster.Client, in.topics)
	switch {
	case kafka.Forbidden(err):
		in.addNotes("the progress of the notifications is unknown without the Read permission on topic " + in.topics.OpenNotifications)
	case err != nil:
		return err
	default:
		in.checkWriter(last.At, facts.Now)
		in.checkUnpaged(last.InDoubt, facts)
	}
	partitions, err := kafka.LastOfTopics(ctx, in.cluster.Client, 1, in.topics.Notifications)
	if kafka.Forbidden(err) { // the replicas only write this topic
		return nil
	}
	for _, r := range slices.Concat(partitions...) {
		if n.LastWritten == nil || r.Timestamp.After(*n.LastWritten) {
			n.LastWritten = new(r.Timestamp.UTC())
		}
	}
	return err
}

func (in *inspection) addPauses(pauses []notify.Pause) {
	for _, pause := range pauses {
		if n := &in.report.Notifications; !slices.Contains(n.Pauses, string(pause.Cause)) {
			n.Pauses = append(n.Pauses, string(pause.Cause))
		}
		if pause.Cause == notify.SourceBehind { // the other causes are problems already
			in.addProblem(notificationsPaused, pause.String(), in.reconcile())
		}
	}
}

// addAwaited reports the sources for which some notifications wait. An outage is a problem already. Any other wait is
// usual for its source, or may be, and is only a note.
func (in *inspection) addAwaited(sources []warnings.SourceCompleteness, now time.Time) {
	n := &in.report.Notifications
	for _, source := range sources {
		n.Awaited = append(n.Awaited, awaitedSource{source.Source, source.Until.UTC(), source.Outage})
		if !source.Outage {
			in.addNotes("notifications wait for topic " + source.Source + " if their deliveries depend on it, " +
				"because its events were last complete " + humanize.Since(source.Until, now))
		}
	}
}

// addDoubts reports why notifications are not safe. Services page only on safe notifications, so a doubt about most
// deliveries is a problem. A stop without a warning is none, because it may be the first night of a new deployment.
func (in *inspection) addDoubts(facts *warnings.Facts) {
	n := &in.report.Notifications
	for _, doubt := range warnings.Muting(facts) {
		w := doubt.Warning()
		if !slices.Contains(n.Doubts, w.Type) {
			n.Doubts = append(n.Doubts, w.Type)
		}
		if doubt.Widespread(facts) && !doubt.IsStop() {
			m := command.WarningMessage("", &w)
			m.Command, m.Page = in.commandFor(&w), command.DoubtsPage
			in.addCutProblem(notificationsUnsafe, m)
		} else {
			in.report.Notes = append(in.report.Notes, command.DoubtMessage(&w))
		}
	}
}

// checkUnpaged reports the open notifications that stay unsafe after an acknowledgment has hidden their cause.
func (in *inspection) checkUnpaged(inDoubt int, facts *warnings.Facts) {
	n := &in.report.Notifications
	n.InDoubt = &inDoubt
	if inDoubt == 0 || len(n.Doubts) > 0 { // each of those doubts has its remedy in the report
		return
	}
	for _, doubt := range warnings.Doubts(facts, new(warnings.CompletenessOf(facts))) {
		if doubt.Acknowledged && (doubt.To.IsZero() || facts.CleanAt().Before(doubt.To)) {
			finding := "nobody was paged for " + humanize.Count(inDoubt, "open notification") + ", and acknowledging " +
				doubt.Type + " does not prove that the counts are right"
			in.addCutProblem(notificationsUnsafe, terminal.Message{
				Finding: finding, Command: in.repair(), Page: command.DoubtsPage,
				Text: finding + ": repair the counts, then wait for the next run of your comparison job, or run " + in.reconcile("--record=once"),
			})
			return
		}
	}
}

// checkWriter judges the time of the last progress of the writer, which is zero if there has been no writer.
func (in *inspection) checkWriter(progressed, now time.Time) {
	switch {
	case in.stopped(): // which is a problem already
	case progressed.IsZero():
		in.addNotes("no replica has begun to write notifications: a replica needs --notify and the role api for that")
	case now.Sub(progressed) > notifier.StalledAfter:
		in.report.Notifications.Stalled = true
		detail := "the writer of notifications last made progress " + humanize.Since(progressed, now) +
			": check that a replica with --notify and the role api is ready, and that no Kafka quota or ACL stops its writes"
		in.addProblem(notificationsStalled, detail, in.readiness())
	}
}

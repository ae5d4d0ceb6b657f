package demo

import (
	"context"
	"fmt"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/setup/trial"
)

// account says what has become of every delivery of a file or of topics.
func (o *Options) account(ctx context.Context, cluster *brokers.Cluster, counts *model.Counts) (string, error) {
	account := trial.NewAccount(o.Semantics.Settings(o.Lifecycle()))
	for _, c := range counts.All.Counts {
		account.Live[c.Status], account.Closed[c.Status] = c.Live, c.Closed
	}
	// The counts have forgotten the deliveries before their window, but each has left a summary.
	for partition := range int32(trial.Partitions) {
		log := &kafka.Log{Client: cluster.Client, Topic: o.Topics().Summaries, Partition: partition}
		err := readClosings(ctx, log, func(c closing) {
			if counts.Window != nil && c.at < counts.Window.Since {
				account.Earlier[c.outcome]++
			}
		})
		if err != nil {
			return "", fmt.Errorf("reading the summaries of closed deliveries: %w", err)
		}
	}
	text := "Deliveries by status:\n  " + strings.ReplaceAll(account.String(), "; ", "\n  ") + "\n"
	if len(account.Earlier) > 0 {
		text += "The board and the API leave out that last group (--allowed-lateness).\n"
	}
	if account.Closed[model.AbandonedName]+account.Earlier[model.AbandonedName] > 0 {
		text += model.AbandonedName + " deliveries had no event for --abandon-after, as measured by the times of later events.\n"
	}
	return text, nil
}

// closing is the end of a delivery.
type closing struct {
	outcome string
	at      int64 // Unix nanoseconds
}

// readClosings calls each for the final summary of every delivery in a partition, by the rules of
// docs/reference/summaries.md.
func readClosings(ctx context.Context, log *kafka.Log, each func(closing)) error {
	start, end, err := log.Bounds()
	if err != nil {
		return err
	}
	if end, err = log.VisibleEnd(ctx, start, end); err != nil {
		return err
	}
	latest := map[string]closing{}
	for r, err := range kafka.Records(ctx, log.Client, log.Topic, log.Partition, start, end) {
		if err != nil {
			return err
		}
		id, outcome := string(r.Key), gjson.GetBytes(r.Value, "outcome").Str
		if outcome == model.ReopenedName {
			delete(latest, id)
			continue
		}
		timeOf := func(field string) int64 { return gjson.GetBytes(r.Value, field).Time().UnixNano() }
		if earlier, known := latest[id]; known && timeOf("opened_at") > earlier.at { // the ID was reused
			each(earlier)
		}
		latest[id] = closing{outcome, timeOf("closed_at")}
	}
	for _, c := range latest {
		each(c)
	}
	return nil
}

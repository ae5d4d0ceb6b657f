package demo

import (
	"context"
	"fmt"
	"strings"

	"deliverystat/cmd/internal/service"
	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/internal/plaintext"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/repair/deadletters"
	"deliverystat/operations/setup/trial"
)

// answerFunc is called after a record was sent.
type answerFunc func(*samples.Record, *input.Decoded) error

// startAnswers makes Events read line by line. The returned function waits until the service has processed the
// record, and prints the result.
func (o *Options) startAnswers(ctx context.Context, s *service.Service, cluster *brokers.Cluster) answerFunc {
	say := func(at samples.Place, text string) {
		_, _ = fmt.Fprintf(o.Out, "%s: %s\n", at, plaintext.Printable(text)) // the report returns an error of Out
	}
	o.Events.Typed = func(at samples.Place, columns []string) {
		say(at, "a header row with the columns "+strings.Join(columns, ", "))
	}
	before, unread := results(s.Gather()), make([]int64, trial.Partitions)
	return func(record *samples.Record, decoded *input.Decoded) error {
		if err := awaitCounted(ctx, s, sum(before)+1); err != nil {
			return err
		}
		after, result := results(s.Gather()), ""
		for name, n := range after {
			if n > before[name] {
				result = name
			}
		}
		before = after
		if result != "dead_letter" {
			say(record.Place, o.describeResult(result, decoded))
			return nil
		}
		rejection, err := o.nextRejection(ctx, cluster, unread)
		if err != nil {
			return err
		}
		if why := record.Why(); why != "" {
			rejection += ": " + why
		}
		say(record.Place, rejection)
		return nil
	}
}

func (o *Options) describeResult(result string, decoded *input.Decoded) string {
	if decoded.Outcome != input.IsEvent {
		return result
	}
	e := &decoded.Event
	text := fmt.Sprintf("%s %s: %s", e.DeliveryID, o.Lifecycle().Name(e.Status), result)
	switch {
	case result == "stale" && e.Status == model.Unknown:
		text += ", because the delivery has an outcome or a later event"
	case result == "stale":
		text += ", because the delivery has a later event"
	}
	if decoded.StatedAt != 0 {
		text += "; it is dated beyond --max-future, and counts at that limit"
	}
	if e.Status == model.Unknown && e.RawStatus != "" {
		text += fmt.Sprintf("; the profile has no status %q", e.RawStatus)
	}
	return text
}

// nextRejection describes the newest dead letter. unread has the next offset of each partition, and is advanced.
func (o *Options) nextRejection(ctx context.Context, cluster *brokers.Cluster, unread []int64) (string, error) {
	text := "rejected"
	for p, from := range unread {
		log := kafka.Log{Client: cluster.Client, Topic: o.Topics().DeadLetters, Partition: int32(p)}
		_, end, err := log.Bounds()
		if err != nil {
			return "", err
		}
		for r, err := range kafka.Records(ctx, log.Client, log.Topic, log.Partition, from, end) {
			if err != nil {
				return "", err
			}
			letter := deadletters.FromRecord(r)
			text = fmt.Sprintf("rejected as %s: %s", letter.Reason, letter.Detail)
		}
		unread[p] = end
	}
	return text, nil
}

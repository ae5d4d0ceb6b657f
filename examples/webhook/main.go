// Webhook is a Goka processor that prints each record of delivery-notifications, and posts those
// that are neither backdated nor too old to a URL. Without -url, it only prints:
//
//	go run ./examples/webhook -brokers localhost:9092 -url "$URL"
//
// It posts at least once, so the receiver must ignore an Idempotency-Key that it has seen.
// The receiver must page or message only if the member safe is true. A cleared record with the reason doubt_ended
// solves nothing: the receiver drops its id, and pages for the safe raised record that follows.
//
// With -slack, it posts each safe record as a sentence to an incoming webhook of Slack, which may show a repetition.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"

	"deliverystat/codecs"
	"deliverystat/gokaclient"
)

func main() {
	brokers := flag.String("brokers", "localhost:9092", "bootstrap brokers, separated by commas")
	prefix := flag.String("topic-prefix", "", "the --topic-prefix of the deployment")
	caFile := flag.String("ca-file", "", "PEM certificates of the brokers' CA; enables TLS")
	user := flag.String("user", "", "for SCRAM-SHA-512, with the password in KAFKA_PASSWORD; enables TLS")
	var to receiver
	flag.StringVar(&to.url, "url", "", "where to post new notifications; without it, they are only printed")
	flag.BoolVar(&to.slack, "slack", false, "post safe notifications as sentences, for an incoming webhook of Slack")
	flag.DurationVar(&to.timeout, "timeout", 10*time.Second, "of each request")
	flag.DurationVar(&to.maxAge, "max-age", time.Hour, "older raised records are not posted; 0 for no limit")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal does not wait for a failing receiver

	// Other users of a machine can read the arguments of a process, so the password is not a flag.
	config, err := kafkaConfig(*caFile, *user, os.Getenv("KAFKA_PASSWORD"))
	if err == nil {
		err = run(ctx, strings.Split(*brokers, ","), config, *prefix, to, os.Stdout)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "webhook:", err)
		os.Exit(1)
	}
}

// run consumes until ctx ends. Partitions write to out concurrently, one line per call.
func run(ctx context.Context, brokers []string, config *sarama.Config, prefix string, to receiver, out io.Writer) error {
	group := prefix + "webhook"
	if to.url == "" {
		group += "-print" // its offsets must not skip notifications for a run that posts
	}
	input := goka.Input(goka.Stream(prefix+"delivery-notifications"), new(codecs.NotificationCodec), func(record goka.Context, message any) {
		n := message.(*codecs.Notification)
		line := describe(n)
		if to.wants(n) {
			if err := to.deliver(n, record.Timestamp()); err != nil {
				line += fmt.Sprintf(" (skipped: %v)", err)
			}
		}
		_, _ = fmt.Fprintln(out, line)
	})
	options := gokaclient.ProcessorOptions(config, nil) // they add read_committed
	// Goka always starts a producer. The idempotent one of the options would need an ACL to write.
	options = append(options, goka.WithProducerBuilder(goka.ProducerBuilderWithConfig(config)))
	processor, err := goka.NewProcessor(brokers, goka.DefineGroup(goka.Group(group), input), options...)
	if err != nil {
		return err
	}
	return processor.Run(ctx)
}

func describe(n *codecs.Notification) string {
	line := fmt.Sprintf("%s %s %s: %s", n.DeliveryID, n.Kind, n.State, n.Reason)
	switch {
	case n.Safe:
		return line
	case n.Backdated:
		return line + " (backdated)"
	case n.Reason == "doubt_ended":
		return line + " (still holds)"
	default:
		return line + " (not safe)"
	}
}

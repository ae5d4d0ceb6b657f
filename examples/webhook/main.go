// Webhook is a Goka processor that prints each record of delivery-notifications, and posts those
// that are not backdated to a URL. Without -url, it only prints:
//
//	go run ./examples/webhook -brokers localhost:9092 -url "$URL"
//
// It posts at least once, so the receiver must ignore an Idempotency-Key that it has seen.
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

	"github.com/lovoo/goka"

	"deliverystat/codecs"
	"deliverystat/gokaclient"
)

func main() {
	brokers := flag.String("brokers", "localhost:9092", "bootstrap brokers, separated by commas")
	prefix := flag.String("topic-prefix", "", "the --topic-prefix of the deployment")
	var to receiver
	flag.StringVar(&to.url, "url", "", "where to post new notifications; without it, they are only printed")
	flag.DurationVar(&to.timeout, "timeout", 10*time.Second, "of each request")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal does not wait for a failing receiver

	if err := run(ctx, strings.Split(*brokers, ","), *prefix, to, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "webhook:", err)
		os.Exit(1)
	}
}

// run consumes until ctx ends. Partitions write to out concurrently, one line per call.
func run(ctx context.Context, brokers []string, prefix string, to receiver, out io.Writer) error {
	group := prefix + "webhook"
	if to.url == "" {
		group += "-print" // its offsets must not skip notifications for a run that posts
	}
	input := goka.Input(goka.Stream(prefix+"delivery-notifications"), new(codecs.NotificationCodec), func(_ goka.Context, message any) {
		n := message.(*codecs.Notification)
		line := fmt.Sprintf("%s %s %s: %s", n.DeliveryID, n.Kind, n.State, n.Reason)
		if n.Backdated {
			line += " (backdated)"
		} else if to.url != "" {
			to.deliver(n)
		}
		_, _ = fmt.Fprintln(out, line)
	})
	config := goka.DefaultConfig() // set TLS and SASL here; the options add read_committed
	processor, err := goka.NewProcessor(brokers, goka.DefineGroup(goka.Group(group), input), gokaclient.ProcessorOptions(config, nil)...)
	if err != nil {
		return err
	}
	return processor.Run(ctx)
}

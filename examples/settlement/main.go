// Settlement is a Goka processor that charges stores for completed deliveries. It consumes
// delivery-summaries, keeps one charge per delivery in the table PREFIXsettlement-table, and prints
// each charge and retraction:
//
//	go run ./examples/settlement -brokers localhost:9092
//
// Goka delivers at least once, so the table is the ledger and the output is only a log.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/storage"

	"deliverystat/gokaclient"
)

func main() {
	brokers := flag.String("brokers", "localhost:9092", "bootstrap brokers, separated by commas")
	prefix := flag.String("topic-prefix", "", "the --topic-prefix of the deployment")
	replication := flag.Int("replication-factor", 1, "of the settlement table; use 3 in production")
	flag.Parse()

	if err := run(strings.Split(*brokers, ","), *prefix, *replication); err != nil {
		fmt.Fprintln(os.Stderr, "settlement:", err)
		os.Exit(1)
	}
}

func run(brokers []string, prefix string, replication int) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	// Goka writes its state store before Kafka acknowledges a row, so each run recovers a new one.
	dir, err := os.MkdirTemp("", "settlement-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	config := goka.DefaultConfig() // set TLS and SASL here
	topics := goka.NewTopicManagerConfig()
	topics.Table.Replication = replication
	topics.MismatchBehavior = goka.TMConfigMismatchBehaviorFail
	options := append(gokaclient.ProcessorOptions(config, topics), goka.WithStorageBuilder(storage.DefaultBuilder(dir)))
	processor, err := goka.NewProcessor(brokers, graph(prefix, os.Stdout), options...)
	if err != nil {
		return err
	}
	return processor.Run(ctx)
}

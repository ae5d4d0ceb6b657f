// Counts is a Goka view of the counts of a deployment. It prints them as a line of JSON once the
// view has recovered, and with -follow again whenever they change:
//
//	go run ./examples/counts -brokers localhost:9092 -follow
//
// Live and closed counts equal those of GET /v1/counts at the printed position. Only the API knows
// how far that position is behind the input.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/lovoo/goka"

	"deliverystat/gokaclient"
)

func main() {
	brokers := flag.String("brokers", "localhost:9092", "bootstrap brokers, separated by commas")
	prefix := flag.String("topic-prefix", "", "the --topic-prefix of the deployment")
	follow := flag.Bool("follow", false, "keep printing the counts as they change")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	config := goka.DefaultConfig() // set TLS and SASL here
	view, err := newView(strings.Split(*brokers, ","), *prefix, gokaclient.ViewOptions(config)...)
	if err == nil {
		err = run(ctx, view, *follow, os.Stdout, os.Stderr)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "counts:", err)
		os.Exit(1)
	}
}

func newView(brokers []string, prefix string, options ...goka.ViewOption) (*gokaclient.CountsView, error) {
	return gokaclient.NewCountsView(brokers, goka.Table(prefix+"count-per-status-table"), options...)
}

func run(ctx context.Context, view *gokaclient.CountsView, follow bool, out, log io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	stopped := make(chan error, 1)
	go func() {
		defer cancel()
		stopped <- view.Run(ctx)
	}()
	err := report(ctx, view, follow, out, log)
	cancel()
	return errors.Join(err, <-stopped)
}

// report prints each new state of the view once: the counts to out, or the reason why there are
// none to log.
func report(ctx context.Context, view *gokaclient.CountsView, follow bool, out, log io.Writer) error {
	ticker := time.NewTicker(200 * time.Millisecond)
	defer ticker.Stop()
	for previous := ""; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		counts, unavailable := view.Counts()
		to, line := log, fmt.Sprint("waiting: ", unavailable)
		if unavailable == nil {
			text, err := json.Marshal(counts)
			if err != nil {
				return err
			}
			to, line = out, string(text)
		}
		if line == previous {
			continue
		}
		previous = line
		if _, err := fmt.Fprintln(to, line); err != nil || unavailable == nil && !follow {
			return err
		}
	}
}

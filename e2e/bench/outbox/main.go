// Command outbox measures one Debezium connector that reads an outbox with the files
// of deploy/outbox: how many events a second it sends while it catches up, with its
// defaults and tuned, and how long an event takes from its commit to the counts.
//
//	go run ./e2e/bench/outbox [-events N] [-rate N] [-seconds N] postgres mysql
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/external/database"
	"deliverystat/e2e/external/debezium"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

const (
	topic      = "delivery-events"
	partitions = 8
	writers    = 4 // connections that write at the steady rate
)

// tuned are the settings that are often advised for a connector that falls behind.
var tuned = map[string]string{
	"max.batch.size": "20480", "max.queue.size": "81920",
	"producer.override.batch.size": "1048576", "producer.override.linger.ms": "20",
}

type options struct {
	events, rate, seconds int
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var o options
	flag.IntVar(&o.events, "events", 200_000, "events to catch up with")
	flag.IntVar(&o.rate, "rate", 1000, "events a second of the steady load")
	flag.IntVar(&o.seconds, "seconds", 30, "how long the steady load lasts")
	flag.Parse()
	for _, dialect := range flag.Args() {
		if err := measure(ctx, dialect, o); err != nil {
			fmt.Fprintln(os.Stderr, "outbox:", err)
			stop()
			os.Exit(1) //nolint:gocritic // stop has run
		}
	}
}

// rig holds the processes for one database.
type rig struct {
	dialect  string
	database *database.Server
	worker   *debezium.Worker
	client   *kafka.Client
	counts   *replica.Replica
}

func measure(ctx context.Context, dialect string, o options) (err error) {
	dir, err := os.MkdirTemp("", "deliverystat-outbox-")
	if err != nil {
		return fmt.Errorf("making a folder: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	r := &rig{dialect: dialect}
	start := map[string]func(context.Context, string) (*database.Server, error){"postgres": database.PostgreSQL, "mysql": database.MySQL}[dialect]
	if start == nil {
		return fmt.Errorf("no database %q: want postgres or mysql", dialect)
	}
	if r.database, err = start(ctx, dir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.database.Close()) }()
	cluster, err := broker.Start(ctx, dir, 1)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	if r.client, err = kafka.Connect(cluster.Addresses()); err != nil {
		return err
	}
	defer r.client.Close()
	if err := r.prepare(ctx, dir, cluster.Addresses()); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.worker.Kill()) }()
	for _, c := range []struct {
		name     string
		settings map[string]string
	}{{"tuned", tuned}, {"as shipped", nil}} { // which then has the steady load
		rate, err := r.catchUp(ctx, o.events, c.settings)
		if err != nil {
			return err
		}
		fmt.Printf("%s, catching up, %s: %.0f events/s\n", dialect, c.name, rate)
	}
	if err := r.counts.Start(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.counts.Kill()) }()
	delays, err := r.steady(ctx, o)
	if err != nil {
		return err
	}
	slices.Sort(delays)
	fmt.Printf("%s, from commit to /v1/counts at %d events/s: p50 %v, p99 %v\n", dialect, o.rate,
		delays[len(delays)/2].Round(time.Millisecond), delays[len(delays)*99/100].Round(time.Millisecond))
	return nil
}

// prepare makes the outbox and the topics, and starts the worker.
func (r *rig) prepare(ctx context.Context, dir, brokers string) error {
	script, err := os.ReadFile(filepath.Join("deploy", "outbox", r.dialect+".sql"))
	if err != nil {
		return fmt.Errorf("reading the schema: %w", err)
	}
	flags := []string{"--set=password=secret"}
	if r.dialect == "mysql" {
		flags = []string{"--init-command=SET @password = 'secret'"}
		if _, err := r.database.Run(ctx, "SET GLOBAL innodb_flush_log_at_trx_commit = 0; SET GLOBAL sync_binlog = 0;"); err != nil {
			return err
		}
	}
	if _, err := r.database.Run(ctx, string(script), flags...); err != nil {
		return err
	}
	binary, err := replica.Build(ctx, dir, replica.Released...)
	if err != nil {
		return err
	}
	made, err := binary.Run(ctx, nil, "topics", "create", "--kafka-brokers="+brokers, "--partitions="+strconv.Itoa(partitions), "--replication-factor=1", "--allow-unsafe")
	if err != nil || made.ExitCode != 0 {
		return errors.Join(err, errors.New(made.Stderr))
	}
	if r.counts, err = replica.New(replica.Options{Binary: binary, Brokers: brokers, Name: "one", Dir: dir, Flags: []string{"--allow-unsafe"}}); err != nil {
		return err
	}
	if r.worker, err = debezium.New(ctx, dir, brokers, "", "OUTBOX_HOST=127.0.0.1", "OUTBOX_PORT="+strconv.Itoa(r.database.Port),
		"OUTBOX_DATABASE=shop", "OUTBOX_PASSWORD=secret", "KAFKA_BROKERS="+brokers); err != nil {
		return err
	}
	if err := r.worker.Start(ctx); err != nil {
		return err
	}
	return r.connector(ctx, nil)
}

// connector gives the connector its settings, and waits until it runs.
func (r *rig) connector(ctx context.Context, settings map[string]string) error {
	text, err := os.ReadFile(filepath.Join("deploy", "outbox", "connector-"+r.dialect+".json"))
	if err != nil {
		return fmt.Errorf("reading the connector: %w", err)
	}
	var config map[string]string
	if err := json.Unmarshal(text, &config); err != nil {
		return fmt.Errorf("reading the connector: %w", err)
	}
	maps.Copy(config, settings)
	body, err := json.Marshal(config)
	if err != nil {
		return fmt.Errorf("configuring the connector: %w", err)
	}
	if _, err := r.worker.Do(ctx, http.MethodPut, "/connectors/outbox/config", body); err != nil {
		return err
	}
	return until(ctx, "the connector to run", func() (bool, error) {
		_, running := r.worker.Running(ctx, "outbox")
		return running, nil
	})
}

func until(ctx context.Context, what string, probe func() (bool, error)) error {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		if done, err := probe(); done || err != nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("waiting for %s: %w", what, ctx.Err())
		}
	}
}

// sent returns how many records the topic has.
func (r *rig) sent(ctx context.Context) (n int64, err error) {
	ends, err := r.client.Ends(ctx, topic, kafka.Committed)
	for _, end := range ends {
		n += end
	}
	return n, err
}

// catchUp writes n events, a transaction each, while the connector is stopped, and
// returns how many a second it sends then, without its first and last tenth.
func (r *rig) catchUp(ctx context.Context, n int, settings map[string]string) (float64, error) {
	if err := r.connector(ctx, settings); err != nil {
		return 0, err
	}
	if err := r.awaitEvent(ctx); err != nil {
		return 0, err
	}
	if _, err := r.worker.Do(ctx, http.MethodPut, "/connectors/outbox/stop", nil); err != nil {
		return 0, err
	}
	before, err := r.sent(ctx)
	if err != nil {
		return 0, err
	}
	if _, err := r.database.Run(ctx, r.bulk(n)); err != nil {
		return 0, err
	}
	if _, err := r.worker.Do(ctx, http.MethodPut, "/connectors/outbox/resume", nil); err != nil {
		return 0, err
	}
	var began, ended time.Time
	first := before
	err = until(ctx, "all events", func() (bool, error) {
		now, err := r.sent(ctx)
		if began.IsZero() && now-first >= int64(n/10) {
			began, first = time.Now(), now
		}
		ended = time.Now()
		return now >= before+int64(n)*9/10, err
	})
	last, endsErr := r.sent(ctx)
	if err := errors.Join(err, endsErr); err != nil {
		return 0, err
	}
	err = until(ctx, "the last event", func() (bool, error) { now, err := r.sent(ctx); return now >= before+int64(n), err })
	return float64(last-first) / ended.Sub(began).Seconds(), err
}

// awaitEvent waits until the connector has sent an event, and so has a position. Until then, the MySQL
// connector starts at the end of the log each time, so events are written until one arrives.
func (r *rig) awaitEvent(ctx context.Context) error {
	before, err := r.sent(ctx)
	if err != nil {
		return err
	}
	var written time.Time
	return until(ctx, "an event", func() (bool, error) {
		if time.Since(written) > time.Second {
			written = time.Now()
			if _, err := r.database.Run(ctx, r.event()); err != nil {
				return false, err
			}
		}
		now, err := r.sent(ctx)
		return now > before, err
	})
}

// event is a transaction with one event of a new delivery, at the present time.
func (r *rig) event() string {
	if r.dialect == "mysql" {
		return `START TRANSACTION; SET @id = uuid(); INSERT INTO outbox (id, aggregateid, type, payload) VALUES (@id, @id, 'CREATED', json_object(
'delivery_id', @id, 'status', 'CREATED', 'occurred_at', date_format(convert_tz(sysdate(6), @@session.time_zone, '+00:00'), '%Y-%m-%dT%H:%i:%s.%fZ'), 'region', 'seoul', 'order_id', 'O-1')); DELETE FROM outbox WHERE id = @id; COMMIT;
`
	}
	return `INSERT INTO outbox (id, aggregateid, type, payload) SELECT id, id, 'CREATED', jsonb_build_object(
'delivery_id', id, 'status', 'CREATED', 'occurred_at', clock_timestamp(), 'region', 'seoul', 'order_id', 'O-1') FROM gen_random_uuid() AS id;
`
}

// bulk writes n events, a transaction each, as fast as the database can.
func (r *rig) bulk(n int) string {
	if r.dialect == "mysql" {
		return fmt.Sprintf(`DROP PROCEDURE IF EXISTS fill;
DELIMITER //
CREATE PROCEDURE fill() BEGIN DECLARE i INT DEFAULT 0; WHILE i < %d DO %s SET i = i + 1; END WHILE; END //
DELIMITER ;
CALL fill();
`, n, r.event())
	}
	return fmt.Sprintf("DO $$ BEGIN FOR i IN 1..%d LOOP %s COMMIT; END LOOP; END $$;\n", n, r.event())
}

// steady writes at a rate and returns how long each event took until the counts had it. Events are assumed to
// be counted in the order of their times.
func (r *rig) steady(ctx context.Context, o options) ([]time.Duration, error) {
	if err := until(ctx, "the replica", func() (bool, error) { ready, _ := r.counts.Ready(ctx); return ready, nil }); err != nil {
		return nil, err
	}
	before, err := r.sent(ctx)
	if err != nil {
		return nil, err
	}
	if err := until(ctx, "the counts", func() (bool, error) { c, err := r.counts.Counts(ctx, ""); return c.Live == before, err }); err != nil {
		return nil, err
	}
	written := make(chan error, writers)
	for range writers {
		go func() {
			_, err := r.database.Pace(ctx, r.event(), o.rate/writers, o.rate/writers*o.seconds)
			written <- err
		}()
	}
	total := int64(o.rate / writers * o.seconds * writers)
	type seen struct {
		at    time.Time
		count int64
	}
	var observed []seen
	err = until(ctx, "the last event", func() (bool, error) {
		c, err := r.counts.Counts(ctx, "")
		if n := c.Live - before; err == nil && (len(observed) == 0 || observed[len(observed)-1].count < n) {
			observed = append(observed, seen{time.Now(), n})
		}
		return c.Live-before >= total, err
	})
	for range writers {
		err = errors.Join(err, <-written)
	}
	if err != nil {
		return nil, err
	}
	times, err := r.times(ctx, int(total))
	if err != nil {
		return nil, err
	}
	var delays []time.Duration
	for i, next := 0, 0; i < len(times); i++ {
		for observed[next].count <= int64(i) {
			next++
		}
		if i >= o.rate { // the first second warms up
			delays = append(delays, observed[next].at.Sub(times[i]))
		}
	}
	return delays, nil
}

// times returns when the last n events of the topic occurred, in order.
func (r *rig) times(ctx context.Context, n int) ([]time.Time, error) {
	log, err := r.client.ReadAll(ctx, topic)
	if err != nil {
		return nil, err
	}
	var times []time.Time
	for _, records := range log {
		for _, record := range records {
			var e struct {
				At string `json:"occurred_at"`
			}
			if err := json.Unmarshal(record.Value, &e); err != nil {
				return nil, fmt.Errorf("reading an event: %w", err)
			}
			at, err := time.Parse(time.RFC3339Nano, strings.Replace(e.At, " ", "T", 1))
			if err != nil {
				return nil, fmt.Errorf("reading an event: %w", err)
			}
			times = append(times, at)
		}
	}
	slices.SortFunc(times, time.Time.Compare)
	return times[len(times)-n:], nil
}

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"deliverystat/e2e/kafka"
)

const (
	day           = 24 * time.Hour
	dayPartitions = 8
	// trip is how long a delivery is live.
	trip = 40 * time.Minute
)

// history is a deployment that has closed b.rows deliveries on each of some days.
type history struct {
	*bench
	days int
	end  time.Time
}

// measureDays measures the scheduled job: reconcile --record on the rows of the last 25 hours, and of the last 8 days.
func (b *bench) measureDays(ctx context.Context, days, rounds int) (err error) {
	h := &history{bench: b, days: days, end: time.Now().Add(-time.Minute)}
	_, err = b.command(ctx, 0, "topics", "create", "--partitions="+strconv.Itoa(dayPartitions), "--replication-factor=1", "--allow-unsafe")
	if err != nil {
		return err
	}
	service, err := b.serve()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, service.Kill()) }()
	err = h.produce(ctx)
	if err != nil {
		return err
	}
	commands := []measured{{name: "verify", args: []string{"verify"}}}
	for _, period := range []time.Duration{25 * time.Hour, 8 * day} {
		path := filepath.Join(b.dir, period.String()+".csv")
		err = h.export(path, period)
		if err != nil {
			return err
		}
		commands = append(commands, measured{name: fmt.Sprintf("reconcile --record, rows of %.0f hours", period.Hours()), args: []string{"reconcile", path, "--as-of=now", "--record=1h"}})
	}
	_, err = b.command(ctx, 0, commands[1].args...) // waits for the backlog
	if err != nil {
		return err
	}
	_, err = b.alternate(ctx, commands, rounds)
	return err
}

// created returns when a delivery was created. Deliveries are numbered in that order.
func (h *history) created(n int) time.Time {
	return h.end.Add(-time.Duration(h.days*h.rows-n) * (day / time.Duration(h.rows)))
}

// produce sends each delivery's creation, and its closing a trip later. Their records are stamped with those times, so that the table evicts.
func (h *history) produce(ctx context.Context) error {
	client, err := kafka.Connect(h.brokers)
	if err != nil {
		return err
	}
	defer client.Close()
	err = client.Configure(ctx, h.prefix+"delivery-events", map[string]string{"retention.ms": "-1"})
	live, total := int(trip/(day/time.Duration(h.rows))), h.days*h.rows
	var batch []kafka.Record
	for n := 0; n < total && err == nil; n++ {
		batch = append(batch, h.event(n, "CREATED", h.created(n)))
		if n >= live {
			batch = append(batch, h.event(n-live, "DELIVERED", h.created(n)))
		}
		if len(batch) >= 100_000 || n == total-1 {
			_, err = client.Produce(ctx, batch...)
			batch = batch[:0]
		}
	}
	return err
}

func deliveryID(n int) string { return fmt.Sprintf("D-%010d", n) }

func (h *history) event(n int, status string, at time.Time) kafka.Record {
	key := []byte(deliveryID(n))
	return kafka.Record{
		Topic: h.prefix + "delivery-events", Partition: kafka.JavaPartition(key, dayPartitions), Timestamp: at, Key: key,
		Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q,"region":"region-%d","promised_by":%q}`,
			key, status, at.UTC().Format(time.RFC3339Nano), n%17, h.created(n).Add(time.Hour).UTC().Format(time.RFC3339)),
	}
}

// export saves the rows of the deliveries that were created within a period, as psql --csv would.
func (h *history) export(path string, period time.Duration) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	const layout = "2006-01-02 15:04:05.000000-07"
	step, total := day/time.Duration(h.rows), h.days*h.rows
	w := bufio.NewWriter(file) // keeps the first error
	_, _ = fmt.Fprintln(w, "delivery_id,status,occurred_at,closed_at,promised_by,region")
	for n := max(0, total-int(period/step)); n < total; n++ {
		status, changed, closed := "CREATED", h.created(n).UTC().Format(layout), ""
		if closing := n + int(trip/step); closing < total {
			status, changed = "DELIVERED", h.created(closing).UTC().Format(layout)
			closed = changed
		}
		_, _ = fmt.Fprintf(w, "%s,%s,%s,%s,%s,region-%d\n", deliveryID(n), status, changed, closed, h.created(n).Add(time.Hour).UTC().Truncate(time.Second).Format(layout), n%17)
	}
	return errors.Join(w.Flush(), file.Close())
}

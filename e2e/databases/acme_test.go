//go:build e2e

package databases_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
)

// acmeParcel is a row of Acme, the company of docs/start/first-day.md.
type acmeParcel struct {
	id, region, status, courier string
	updated, promised           time.Time
	isTest                      bool
}

// acmeHistory is what Acme has before its first day. All times are relative to now, so that the figures of the page do
// not depend on the hour.
type acmeHistory struct {
	now     time.Time
	random  *rand.Rand
	rows    []string
	records []kafka.Record
}

const (
	acmeRetention = 3 * 24 * time.Hour
	acmeParcels   = 3000
	// acmeInterval is the time between two orders. The oldest order is a little younger than the retention.
	acmeInterval = 85 * time.Second
)

// fillAcme writes Acme's table and topic. The topic lacks five closings, the deletion of three test orders, and all
// events of 12 parcels that have waited for longer than its retention.
func (o *outbox) fillAcme(t *testing.T, topic string) {
	t.Helper()
	h := &acmeHistory{now: time.Now().UTC().Truncate(time.Second), random: rand.New(rand.NewPCG(1, 2))}
	for n := 1; n <= 12; n++ {
		waiting := h.now.Add(-acmeRetention - time.Duration(n)*time.Hour)
		h.store(&acmeParcel{id: fmt.Sprint("D-", 900+n), region: "seoul", status: "PICKED_UP", courier: "Kim", updated: waiting, promised: waiting})
	}
	for n := 1; n <= acmeParcels; n++ {
		h.deliver(n)
	}
	o.sql(t, "INSERT INTO deliveries (delivery_id, status, region, courier, updated_at, closed_at, promised_by, deleted_at) VALUES "+
		strings.Join(h.rows, ",\n"))

	slices.SortStableFunc(h.records, func(a, b kafka.Record) int { return a.Timestamp.Compare(b.Timestamp) })
	for i := range h.records {
		h.records[i].Topic = topic
	}
	require.NoError(t, o.Client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: 3}))
	o.Produce(h.records...)
}

// deliver takes the nth parcel through the steps that it has reached by now.
func (h *acmeHistory) deliver(n int) {
	at := h.now.Add(-time.Duration(acmeParcels-n)*acmeInterval - 5*time.Minute)
	p := &acmeParcel{id: fmt.Sprint("D-", 1000+n), region: h.pick("seoul", "seoul", "busan", "incheon"), promised: at.Add(7 * time.Hour)}
	steps := []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERED"}
	switch {
	case n%700 == 0 && n < 2500:
		steps, p.isTest = steps[:1], true
	case n%20 == 7:
		steps = []string{"CREATED", "CANCELLED"}
	case n%20 == 13: // the courier gives the parcel back
		steps = slices.Concat(steps[:2], steps)
	}
	for _, status := range steps {
		if h.now.Sub(at) < 5*time.Minute {
			break
		}
		p.status, p.updated = status, at
		switch status {
		case "CREATED":
			p.courier = ""
		case "ASSIGNED":
			p.courier = h.pick("Kim", "Lee", "Park", "Choi", "Jung", "Kang")
		}
		if isLost := status == "DELIVERED" && n > 2200 && n <= 2700 && n%100 == 1; !isLost {
			h.publish(p)
		}
		at = at.Add(time.Duration(30+h.random.IntN(150)) * time.Minute)
	}
	h.store(p)
}

func (h *acmeHistory) pick(values ...string) string { return values[h.random.IntN(len(values))] }

func (h *acmeHistory) publish(p *acmeParcel) {
	rider := "null"
	if p.courier != "" {
		rider = fmt.Sprintf(`{"name":%q}`, p.courier)
	}
	value := fmt.Appendf(nil, `{"parcel":%q,"state":%q,"time":%q,"region":%q,"rider":%s,"due":%q}`,
		p.id, p.status, p.updated.Format(time.RFC3339), p.region, rider, p.promised.Format(time.RFC3339))
	key := []byte(p.id)
	h.records = append(h.records, kafka.Record{Partition: min(2, kafka.JavaPartition(key, 5)), Key: key, Value: value, Timestamp: p.updated})
}

func (h *acmeHistory) store(p *acmeParcel) {
	updated, closed, deleted := "'"+p.updated.Format(time.RFC3339)+"'", "NULL", "NULL"
	if p.status == "DELIVERED" || p.status == "CANCELLED" {
		closed = updated
	}
	if p.isTest {
		deleted = updated
	}
	h.rows = append(h.rows, fmt.Sprintf("('%s', '%s', '%s', nullif('%s', ''), %s, %s, '%s', %s)",
		p.id, p.status, p.region, p.courier, updated, closed, p.promised.Format(time.RFC3339), deleted))
}

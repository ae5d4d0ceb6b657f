// Package notifications reads delivery-notifications as a consumer does, and checks what holds for every
// such topic, whatever the deliveries are. It shares no code with the service.
package notifications

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// The states of a notification.
const (
	Raised  = "raised"
	Cleared = "cleared"
)

// Notification is the value of a record.
type Notification struct {
	ID         string            `json:"id"`
	DeliveryID string            `json:"delivery_id"`
	Kind       string            `json:"kind"`
	State      string            `json:"state"`
	Reason     string            `json:"reason"`
	DueAt      time.Time         `json:"due_at"`
	JudgedAt   time.Time         `json:"judged_at"`
	Backdated  bool              `json:"backdated"`
	Safe       bool              `json:"safe"`
	Rejected   int64             `json:"rejected_events"`
	Warnings   []replica.Warning `json:"warnings"`
	Doubts     []replica.Warning `json:"doubts"`
	Delivery   *Delivery         `json:"delivery"`

	Value []byte `json:"-"` // as it was read
}

// Delivery is the part of a notification's delivery that tests read.
type Delivery struct {
	Status  string `json:"status"`
	Promise string `json:"promise"`
	Taken   struct {
		By string `json:"by"`
	} `json:"taken"`
}

// Key identifies what is raised and cleared in turns.
type Key struct{ DeliveryID, Kind string }

// The rules that a log can break.
var (
	ErrNoAlternation = errors.New("raised and cleared do not alternate")
	ErrRepeatedID    = errors.New("an id is raised twice")
	ErrUnpaired      = errors.New("cleared does not repeat the id, due_at and backdated of its raised")
	ErrEarly         = errors.New("raised before it is due")
	ErrClockWentBack = errors.New("judged_at decreases")
	ErrBothPromises  = errors.New("at_risk and overdue are open together")
	ErrWrongKey      = errors.New("the key is not the delivery ID, or is in another partition")
)

// Log is what a consumer has received. The zero value is empty.
type Log struct {
	All  []Notification // in order within each delivery
	Open map[Key]Notification

	ids    map[string]bool
	judged map[int32]time.Time // by partition
}

// Read returns the committed records of a topic, and an error for the first that breaks a rule.
func Read(ctx context.Context, client *kafka.Client, topic string) (*Log, error) {
	partitions, err := client.ReadAll(ctx, topic)
	if err != nil {
		return nil, err
	}
	log := &Log{}
	for _, record := range slices.Concat(partitions...) {
		if _, err := log.Add(&record, int32(len(partitions))); err != nil {
			return nil, err
		}
	}
	return log, nil
}

// Add appends the next record of one of a topic's partitions, unless it breaks a rule.
func (l *Log) Add(record *kafka.Record, partitions int32) (Notification, error) {
	if l.Open == nil {
		l.Open, l.ids, l.judged = map[Key]Notification{}, map[string]bool{}, map[int32]time.Time{}
	}
	n := Notification{Value: record.Value}
	err := json.Unmarshal(record.Value, &n)
	if err == nil {
		err = l.check(&n, record, partitions)
	}
	key := Key{n.DeliveryID, n.Kind}
	if err != nil {
		return n, fmt.Errorf("offset %d of partition %d: %w: %s\nopen before it: %s", record.Offset, record.Partition, err, record.Value, l.Open[key].Value)
	}
	l.All, l.ids[n.ID], l.judged[record.Partition] = append(l.All, n), true, n.JudgedAt
	if n.State == Raised {
		l.Open[key] = n
	} else {
		delete(l.Open, key)
	}
	return n, nil
}

func (l *Log) check(n *Notification, record *kafka.Record, partitions int32) error {
	raised, open := l.Open[Key{n.DeliveryID, n.Kind}]
	_, rival := l.Open[Key{n.DeliveryID, map[string]string{"at_risk": "overdue", "overdue": "at_risk"}[n.Kind]}]
	switch {
	case string(record.Key) != n.DeliveryID || record.Partition != kafka.JavaPartition(record.Key, partitions):
		return ErrWrongKey
	case open && n.State != Cleared, !open && n.State != Raised:
		return ErrNoAlternation
	case n.JudgedAt.Before(l.judged[record.Partition]):
		return ErrClockWentBack
	case open && (n.ID != raised.ID || !n.DueAt.Equal(raised.DueAt) || n.Backdated != raised.Backdated):
		return ErrUnpaired
	case !open && l.ids[n.ID]:
		return ErrRepeatedID
	case !open && n.JudgedAt.Before(n.DueAt):
		return ErrEarly
	case !open && rival:
		return ErrBothPromises
	}
	return nil
}

// Deliveries returns the sorted delivery IDs of the records with a state, once for each record.
func (l *Log) Deliveries(state string) (ids []string) {
	for i := range l.All {
		if l.All[i].State == state {
			ids = append(ids, l.All[i].DeliveryID)
		}
	}
	slices.Sort(ids)
	return ids
}

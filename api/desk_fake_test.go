package api_test

import (
	"context"
	"sync"
	"time"

	"deliverystat/desk"
	"deliverystat/model"
)

// memoryDesk is a Desk that keeps its records in memory.
type memoryDesk struct {
	mu    sync.Mutex
	state *desk.State
	known *desk.InForce
	off   string
	fails error // of the next changes

	unread string // why the topic has not been read yet
}

func newMemoryDesk() *memoryDesk { return &memoryDesk{state: &desk.State{}} }

func (d *memoryDesk) InForce() *desk.InForce {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.known == nil || !d.known.Holds(d.state, time.Now()) {
		d.known = d.state.InForce(model.BuiltinLifecycle(), map[model.Status]time.Duration{5: 40 * time.Minute}, time.Now())
	}
	return d.known
}

func (d *memoryDesk) Claims() map[string]model.Claim { return d.InForce().Claims }

func (d *memoryDesk) Read() (settled bool, failure string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.unread == "", d.unread
}

func (d *memoryDesk) Off() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.off
}

func (d *memoryDesk) Change(_ context.Context, decide desk.Decide) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.fails != nil {
		return d.fails
	}
	records, err := decide(d.state)
	if err != nil {
		return err
	}
	for i := range records {
		records[i].Offset = d.state.Next + int64(i)
	}
	d.state, err = d.state.Apply(records, d.state.Next+int64(len(records)))
	return err
}

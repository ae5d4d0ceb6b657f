package processors

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lovoo/goka"

	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
)

// txContext is the goka.Context of production. Goka's own sends each write to Kafka at once; this one
// adds it to the running epoch, which is committed in one transaction with the offsets.
//
// Values are not encoded, and are valid only during the callback. Options are ignored, because Goka
// does not expose their content. See docs/reference/goka.md.
type txContext struct {
	group      goka.Group
	assignment *exactlyonce.Assignment
	record     *kafka.Record // the one being consumed; empty at the end of an epoch and in a Replay

	output   goka.Stream // the only topic for emit
	emit     func(key string, value any)
	loopback func(key string, value any) // runs inline; nil if the graph has no loop edge

	// The group's own second table, which it writes with Emit. Join sees those writes at once.
	joined     goka.Table
	join       func(key string) (any, error) // nil if there is none
	emitJoined func(key string, value any)

	key     string
	value   any
	written bool
}

var _ goka.Context = (*txContext)(nil)

// call runs a callback for a key that has the given value, or nil. If written is true, the caller must
// store newValue, or write a tombstone if that is nil.
func (c *txContext) call(callback goka.ProcessCallback, key string, value, msg any) (newValue any, written bool) {
	outerKey, outerValue, outerWritten := c.key, c.value, c.written // a loopback runs within another callback
	c.key, c.value, c.written = key, value, false
	callback(c, msg)
	newValue, written = c.value, c.written
	c.key, c.value, c.written = outerKey, outerValue, outerWritten
	return newValue, written
}

// Key returns the key in the table. For an event that is the delivery ID, even if the record key wraps it.
func (c *txContext) Key() string { return c.key }

func (c *txContext) Value() any { return c.value }

func (c *txContext) SetValue(value any, _ ...goka.ContextOption) {
	if value == nil {
		c.Fail(errors.New("cannot set nil as value"))
	}
	c.value, c.written = value, true
}

func (c *txContext) Delete(...goka.ContextOption) { c.value, c.written = nil, true }

func (c *txContext) Emit(topic goka.Stream, key string, value any, _ ...goka.ContextOption) {
	switch {
	case c.emit != nil && topic == c.output:
		c.emit(key, value)
	case c.join != nil && goka.Table(topic) == c.joined:
		c.emitJoined(key, value)
	default:
		c.Fail(fmt.Errorf("topic %s is not an output of group %s", topic, c.group))
	}
}

func (c *txContext) Join(table goka.Table) any {
	if c.join == nil || table != c.joined {
		c.Fail(errNotTransactional)
	}
	value, err := c.join(c.key)
	if err != nil {
		c.Fail(err)
	}
	return value
}

func (c *txContext) Loopback(key string, value any, _ ...goka.ContextOption) {
	if c.loopback == nil {
		c.Fail(fmt.Errorf("group %s has no loop edge", c.group))
	}
	c.loopback(key, value)
}

// Fail panics, as in Goka. While a record is consumed, the runtime then discards the epoch and starts a
// new attempt; at the end of an epoch or in a recovery, the process exits. Nothing is committed.
func (c *txContext) Fail(err error) { panic(err) }

func (c *txContext) Group() goka.Group        { return c.group }
func (c *txContext) Context() context.Context { return c.assignment.Context() }
func (c *txContext) Partition() int32         { return c.assignment.Partition }
func (c *txContext) Topic() goka.Stream       { return goka.Stream(c.record.Topic) }
func (c *txContext) Offset() int64            { return c.record.Offset }
func (c *txContext) Timestamp() time.Time     { return c.record.Timestamp }
func (c *txContext) Headers() goka.Headers    { return goka.HeadersFromSarama(c.record.Headers) }

// Lookup, DeferCommit and joins of other tables fail: they would make a result depend on more than the partition's log.

func (c *txContext) Lookup(goka.Table, string) any { panic(errNotTransactional) }
func (c *txContext) DeferCommit() func(error)      { panic(errNotTransactional) }

var errNotTransactional = errors.New("joins of foreign tables, lookups and deferred commits are not supported in a transaction")

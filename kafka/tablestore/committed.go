package tablestore

import (
	"iter"
	"maps"
)

// Committed is the writer's view of a state store: all applied rows, published or not.
type Committed struct{ copy *Copy }

// Committed returns the rows as the writer sees them.
func (c *Copy) Committed() Committed { return Committed{c} }

// Offset returns the changelog offset of the last applied row; -1 for none.
func (t Committed) Offset() int64 { return t.copy.Offset() }

// Get returns the value of key, or nil.
func (t Committed) Get(key string) ([]byte, error) {
	c := t.copy
	c.mu.RLock()
	v, ok := c.unpublished[key]
	if !ok {
		v, ok = c.publishing[key]
	}
	c.mu.RUnlock()
	if ok {
		return v, nil
	}
	return c.store.Get(key)
}

// Rows is [Store.Rows], including the unpublished rows.
func (t Committed) Rows() (n int, rows iter.Seq2[string, []byte], failed func() error) {
	c := t.copy
	c.mu.RLock() // else rows could move to the store after its snapshot
	defer c.mu.RUnlock()
	newer := make(map[string][]byte, len(c.publishing)+len(c.unpublished))
	maps.Copy(newer, c.publishing)
	maps.Copy(newer, c.unpublished)
	n, stored, failed := c.store.Rows()
	return n + len(newer), overlay(newer, stored), failed
}

package tablestore

import (
	"iter"
	"maps"
)

// Committed are the rows of a copy as its writer sees them: all that it has taken.
type Committed struct{ copy *Copy }

// Committed returns the rows as the writer sees them.
func (c *Copy) Committed() Committed { return Committed{c} }

// Offset returns the last offset of the changelog that the rows contain; -1 for none.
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

// Rows returns the rows of now in key order, about n, to be read once and beside everything else.
// A value is valid until the next one. failed returns the error of reading them, afterwards.
func (t Committed) Rows() (n int, rows iter.Seq2[string, []byte], failed func() error) {
	c := t.copy
	c.mu.RLock() // else rows could go to the store after it was looked at
	defer c.mu.RUnlock()
	newer := make(map[string][]byte, len(c.publishing)+len(c.unpublished))
	maps.Copy(newer, c.publishing)
	maps.Copy(newer, c.unpublished)
	n, stored, failed := c.store.Rows()
	return n + len(newer), overlay(newer, stored), failed
}

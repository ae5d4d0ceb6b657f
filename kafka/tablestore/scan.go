package tablestore

import "iter"

// Scanner is a [Sink] that needs all rows of a partition once, and can share the scan of the owner's recovery.
type Scanner interface {
	// Scan is called between two batches, before a snapshot of about n rows is read. It returns nil to skip them.
	Scan(partition int32, n int) Scan
}

// Scan receives the rows of a snapshot, while later batches may arrive.
type Scan interface {
	// Row receives a row, whose value is valid during the call. It returns false to stop.
	Row(key string, value []byte) bool
	// End is called once, with whether Row has accepted every row.
	End(complete bool)
}

// Recovering is [Committed] for a writer that rebuilds its state, and writes nothing meanwhile.
type Recovering struct{ Committed }

// Recovering returns the rows as the writer sees them, and shares their scan with a [Scanner].
func (c *Copy) Recovering() Recovering { return Recovering{c.Committed()} }

// Rows is [Committed.Rows].
func (t Recovering) Rows() (n int, rows iter.Seq2[string, []byte], failed func() error) {
	at := t.copy.Version()
	n, all, failed := t.Committed.Rows()
	return n, func(yield func(string, []byte) bool) {
		scan, complete := t.copy.beginScan(at, n), false
		if scan == nil {
			all(yield)
			return
		}
		defer func() { scan.End(complete) }()
		wanted := true
		for key, value := range all {
			if wanted = wanted && scan.Row(key, value); !yield(key, value) {
				return
			}
		}
		complete = wanted && failed() == nil
	}, failed
}

// beginScan offers the sink the rows of a version, if that is exactly what readers see. An empty
// table is not offered: there is nothing to save, and the sink may prefer to skip the backlog.
func (c *Copy) beginScan(at Version, n int) Scan {
	scanner, ok := c.sink.(Scanner)
	if !ok || at.offset < 0 || !c.publishMu.TryLock() { // readers must not block the writer
		return nil
	}
	defer c.publishMu.Unlock()
	c.mu.RLock()
	published := c.state() == serving && len(c.unpublished) == 0 && c.publishing == nil && at == Version{c.resets, c.applied.Offset}
	c.mu.RUnlock()
	if !published {
		return nil
	}
	return scanner.Scan(c.store.partition, n)
}

package tablestore

import (
	"iter"
	"slices"
)

// Sink takes what the copies of a table show.
type Sink interface {
	// Reset is called when what the copy of a partition holds is not known to follow
	// from what the sink was given. It reports whether the sink wants all rows that the
	// copy holds now; else it is given the boundary row only, and may ask for
	// [Copy.Rows] later.
	Reset(partition int32) (all bool)
	// Applied hands over the next committed rows, each as it is at the end of one or more
	// epochs, just before the copy shows them; the boundary row comes last. What the copy
	// held before comes first, in batches of which the last has the boundary row.
	// Calls for one partition come one at a time. The batch is the callee's to read
	// until it returns; the values are its to keep.
	Applied(partition int32, rows []Change)
}

// showSoon makes sure that show runs. The lock must be held.
func (c *Copy) showSoon() {
	if !c.busy {
		c.busy = true
		c.shows.Go(c.show)
	}
}

// show gives the sink, and then readers, what they do not have yet, for as long as there is
// something. All epochs that have come meanwhile are one batch.
func (c *Copy) show() {
	for {
		c.mu.Lock()
		if !c.whole || c.published && len(c.fresh) == 0 {
			c.busy = false
			c.mu.Unlock()
			return
		}
		first := !c.published
		if !first {
			c.handed, c.fresh, c.bytes = c.fresh, make(map[string][]byte, len(c.fresh)/2), 0
			close(c.begun)
			c.begun = make(chan struct{})
		}
		reached := c.taken
		c.mu.Unlock()
		if !first {
			c.publish(reached)
			c.store.flushIfDue(false, false) // readers do not wait for the disk
		} else if err := c.publishAll(); err != nil {
			c.log.Warn("failed to publish rows to readers; retrying when the partition is reopened", "partition", c.store.partition, "err", err)
			c.mu.Lock()
			if c.whole { // else the copy was emptied meanwhile
				c.store.apply(changes(c.fresh), c.taken) // where what is taken next goes too
				c.whole, c.fresh, c.bytes, c.publishErr = false, map[string][]byte{}, 0, err
			}
			c.busy = false
			c.mu.Unlock()
			return
		}
	}
}

// publish gives what is handed over to the sink and to readers.
func (c *Copy) publish(reached storeState) {
	c.handing.Lock()
	defer c.handing.Unlock()
	c.mu.RLock()
	batch := changes(c.handed)
	c.mu.RUnlock()
	if last := slices.IndexFunc(batch, func(r Change) bool { return r.Key == c.boundary }); last >= 0 {
		end := len(batch) - 1
		batch[last], batch[end] = batch[end], batch[last]
	}
	if len(batch) == 0 {
		return // the copy was emptied meanwhile
	}
	c.sink.Applied(c.store.partition, batch)
	c.showing.Lock()
	defer c.showing.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.handed != nil {
		c.store.take(c.handed, reached)
		c.handed = nil
	}
}

// publishAll gives the sink what the store holds.
func (c *Copy) publishAll() error {
	c.handing.Lock()
	defer c.handing.Unlock()
	partition := c.store.partition
	boundary, err := c.store.Get(c.boundary)
	if err != nil {
		return err
	}
	if c.sink.Reset(partition) {
		_, rows, failed := c.store.Rows()
		var batch []Change
		for k, v := range rows {
			if k == c.boundary {
				continue
			}
			if batch = append(batch, Change{k, append([]byte{}, v...)}); len(batch) == 1000 {
				c.sink.Applied(partition, batch)
				batch = batch[:0]
			}
		}
		if err := failed(); err != nil {
			return err
		}
		if boundary != nil {
			c.sink.Applied(partition, append(batch, Change{c.boundary, boundary}))
		}
	} else if boundary != nil {
		c.sink.Applied(partition, []Change{{c.boundary, boundary}})
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.whole { // else the copy was emptied meanwhile
		c.published = true
		c.recovered.Store(true)
		c.log.Info("view recovered", "partition", partition, "offset", c.taken.Offset)
	}
	return nil
}

// View calls read while the copy stands still, so that several rows are read as of one
// boundary. Before the copy has recovered it has no rows. Read must be quick.
func (c *Copy) View(read func(get func(key string) ([]byte, error)) error) error {
	c.showing.RLock()
	defer c.showing.RUnlock()
	if !c.recovered.Load() {
		return read(func(string) ([]byte, error) { return nil, nil })
	}
	return read(c.store.Get)
}

// Rows calls begin at a moment between two batches, and returns the rows of that moment,
// about n: all that the sink was given until then, and nothing that it gets afterwards. They
// are to be read once, beside new batches; a value is valid until the next one. failed
// returns the error of reading them, afterwards.
func (c *Copy) Rows(begin func()) (n int, rows iter.Seq2[string, []byte], failed func() error) {
	c.handing.Lock()
	defer c.handing.Unlock()
	begin()
	return c.store.Rows()
}

package tablestore

import (
	"iter"
	"slices"
)

// Sink receives the rows that the state stores of a table publish.
type Sink interface {
	// Reset invalidates what the sink has received of a partition. It reports whether the sink wants all
	// stored rows; otherwise it receives only the boundary row, and may call [Copy.Rows] later.
	Reset(partition int32) (all bool)
	// Applied passes the latest values of one or more epochs, just before readers see them; the boundary
	// row comes last. After a Reset the stored rows come first, in batches of which only the last has it.
	// Calls for one partition are sequential. The slice is valid during the call; the values may be kept.
	Applied(partition int32, rows []Change)
}

// startPublisher starts publishLoop unless it is running. c.mu must be held.
func (c *Copy) startPublisher() {
	if !c.publisherActive {
		c.publisherActive = true
		c.publisher.Go(c.publishLoop)
	}
}

// publishLoop runs until the sink and the readers have every row. All epochs that arrive while one
// batch is published form the next.
func (c *Copy) publishLoop() {
	for {
		c.mu.Lock()
		switch state := c.state(); {
		case state == loadingSink:
			c.mu.Unlock()
			if err := c.loadSink(); err != nil {
				c.abandonSinkLoad(err)
				return
			}
		case state == serving && len(c.unpublished) > 0:
			c.publishing, c.unpublished, c.unpublishedBytes = c.unpublished, make(map[string][]byte, len(c.unpublished)), 0
			close(c.publishStarted)
			c.publishStarted = make(chan struct{})
			applied := c.applied
			c.mu.Unlock()
			c.publish(applied)
			c.store.flushIfDue(false, false) // readers do not wait for the disk
		default:
			c.publisherActive = false
			c.mu.Unlock()
			return
		}
	}
}

func (c *Copy) abandonSinkLoad(err error) {
	c.log.Warn("failed to publish rows to readers; retrying when the partition is reopened", "partition", c.store.partition, "err", err)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.transition(sinkLoadFailed) { // else a reset came first
		c.store.apply(changes(c.unpublished), c.applied) // later rows go there directly, and must not overtake these
		c.unpublished, c.unpublishedBytes, c.publishErr = map[string][]byte{}, 0, err
	}
	c.publisherActive = false
}

// publish gives c.publishing to the sink, and then to readers.
func (c *Copy) publish(applied storeMetadata) {
	c.publishMu.Lock()
	defer c.publishMu.Unlock()
	c.mu.RLock()
	batch := changes(c.publishing)
	c.mu.RUnlock()
	if last := slices.IndexFunc(batch, func(r Change) bool { return r.Key == c.boundary }); last >= 0 {
		end := len(batch) - 1
		batch[last], batch[end] = batch[end], batch[last]
	}
	if len(batch) == 0 {
		return // a reset came first
	}
	c.sink.Applied(c.store.partition, batch)
	c.viewMu.Lock()
	defer c.viewMu.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.publishing != nil {
		c.store.applyMap(c.publishing, applied)
		c.publishing = nil
	}
}

// loadSink gives the sink the stored rows.
func (c *Copy) loadSink() error {
	c.publishMu.Lock()
	defer c.publishMu.Unlock()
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
	if c.transition(sinkLoaded) { // else a reset came first
		c.log.Info("view recovered", "partition", partition, "offset", c.applied.Offset)
	}
	return nil
}

// View calls read with a consistent view of the rows, which is empty before recovery. read must be quick.
func (c *Copy) View(read func(get func(key string) ([]byte, error)) error) error {
	c.viewMu.RLock()
	defer c.viewMu.RUnlock()
	if !c.Recovered() {
		return read(func(string) ([]byte, error) { return nil, nil })
	}
	return read(c.store.Get)
}

// Rows calls begin between two batches, and returns a snapshot of about n rows: exactly those that the
// sink had received by then. It can be iterated once, concurrently with new batches; a value is valid
// until the next one. Afterwards, failed returns any read error.
func (c *Copy) Rows(begin func()) (n int, rows iter.Seq2[string, []byte], failed func() error) {
	c.publishMu.Lock()
	defer c.publishMu.Unlock()
	begin()
	return c.store.Rows()
}

package tablestore

import (
	"fmt"
	"iter"
	"os"
	"slices"

	"github.com/syndtr/goleveldb/leveldb/util"
)

// Scan returns the first n rows whose keys are greater than after, in key order and without tombstones. It
// returns fewer only at the end of the table. It delays the writer, so n should be a few thousand at most.
func (t Committed) Scan(after string, n int) ([]Change, error) {
	c, s := t.copy, t.copy.store
	c.mu.RLock()
	s.mu.RLock() // else rows could move to the disk after it was read
	disk := s.disk
	rows, err := page(disk, after, n, s.flushing, s.pending, c.publishing, c.unpublished)
	s.mu.RUnlock()
	c.mu.RUnlock()
	if err != nil {
		s.recordFailure(disk, err)
		return nil, fmt.Errorf("reading state store %s: %w", s.dir, err)
	}
	return rows, nil
}

// page is [Committed.Scan] of a database and the rows in memory, the newest last. The disk is read first,
// because its keys bound those that have to be sorted.
func page(disk *database, after string, n int, memory ...map[string][]byte) ([]Change, error) {
	if disk == nil {
		return nil, os.ErrClosed
	}
	var rows []Change
	for len(rows) < n {
		stored, err := disk.page(after, n)
		if err != nil {
			return nil, err
		}
		last := len(stored) < n
		newer := map[string][]byte{}
		for _, changed := range memory {
			for key, value := range changed {
				if key > after && (last || key <= stored[n-1].Key) {
					newer[key] = value
				}
			}
		}
		rows = slices.Grow(rows, len(stored))
		for key, value := range overlay(newer, pairs(stored)) {
			if rows = append(rows, Change{key, value}); len(rows) == n {
				break
			}
		}
		if last {
			break
		}
		after = stored[n-1].Key
	}
	return rows, nil
}

func pairs(rows []Change) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		for _, row := range rows {
			if !yield(row.Key, row.Value) {
				return
			}
		}
	}
}

// page returns the first n rows whose keys are greater than after.
func (d *database) page(after string, n int) ([]Change, error) {
	done, ok := d.read()
	if !ok {
		return nil, os.ErrClosed
	}
	defer done()
	d.probes.Add(scanProbes)
	keys := util.BytesPrefix([]byte(rowPrefix))
	keys.Start = []byte(rowPrefix + after + "\x00")
	all := d.level.NewIterator(keys, nil)
	defer all.Release()
	var rows []Change
	for len(rows) < n && all.Next() {
		rows = append(rows, Change{string(all.Key()[len(rowPrefix):]), append([]byte{}, all.Value()...)})
	}
	return rows, classify(all.Error())
}

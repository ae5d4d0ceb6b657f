package desk

import (
	"cmp"
	"slices"
	"time"
)

// Bounds of all claim records together, far above normal use.
const (
	maxClaims     = 10_000
	maxClaimBytes = 8 << 20
)

// claimBounds replaces maxClaims and maxClaimBytes, unless it is zero. Tests set it to reach a bound quickly.
type claimBounds struct{ records, bytes int }

// cleanupBatch is how many records one change checks, and how many it deletes at most.
const cleanupBatch = 200

// over reports whether the delivery has closed, or was evicted. In doubt, it reports false.
func (t *Taken) over(d Standing) bool { return !d.Unknown && !d.Live && t.reachedBy(d) }

// obsolete reports whether the record has expired, or nothing of it is shown any more. A closed delivery shows its notes.
func (t *Taken) obsolete(now time.Time, d Standing) bool {
	showsNotes := d.Closed && (t.Note != "" || t.Previous != nil)
	return t.over(d) && !showsNotes || now.Sub(t.At) > maxClaimAge
}

// makeRoom returns the deliveries whose records to delete along with writing record, which is that of delivery id.
// At a bound, ended claims give way, so that old notes never keep the desk from working.
func (s *State) makeRoom(id string, record Record, now time.Time, lookup Standings) ([]string, error) {
	removed := s.sampleObsolete(id, now, lookup)
	if s.checkBounds(id, record, removed) == nil {
		return removed, nil
	}
	removed, ended := s.removable(id, now, lookup)
	for len(ended) > 0 && len(removed) < cleanupBatch && s.checkBounds(id, record, removed) != nil {
		removed, ended = append(removed, ended[0]), ended[1:]
	}
	return removed, s.checkBounds(id, record, removed)
}

// checkBounds returns an error if writing record and deleting the removed ones would grow the state beyond a bound.
func (s *State) checkBounds(id string, record Record, removed []string) error {
	bounds := cmp.Or(s.claimBounds, claimBounds{records: maxClaims, bytes: maxClaimBytes})
	replaced, again := s.Taken[id]
	if !again && len(s.Taken)-len(removed) >= bounds.records {
		return reject("id", "%d deliveries are already claimed, and the maximum is %d: release unused claims",
			len(s.Taken), bounds.records)
	}
	growth := len(record.Key) + len(record.Value) - replaced.size
	for _, other := range removed {
		growth -= s.Taken[other].size
	}
	if growth > 0 && s.bytes+growth > bounds.bytes {
		return reject("note", "the notes exceed %d bytes in total: release unused claims", bounds.bytes)
	}
	return nil
}

// sampleObsolete returns the deliveries, other than except, whose records are obsolete, among a sample.
func (s *State) sampleObsolete(except string, now time.Time, lookup Standings) []string {
	var found []string
	checked := 0
	for id, t := range s.Taken { // map order is random, so every record is sampled eventually
		if checked == cleanupBatch {
			break
		}
		checked++
		if id != except && t.obsolete(now, lookup(id)) {
			found = append(found, id)
		}
	}
	return found
}

// removable returns the deliveries, other than except, whose claims have ended: a batch with obsolete records,
// and all whose notes are still shown. Of those, the closed deliveries come first, and then the oldest.
func (s *State) removable(except string, now time.Time, lookup Standings) (obsolete, ended []string) {
	var closed []string
	for id, t := range s.Taken {
		switch d := lookup(id); {
		case id == except:
		case t.obsolete(now, d):
			obsolete = append(obsolete, id)
		case t.over(d):
			closed = append(closed, id)
		case t.ended(now, d):
			ended = append(ended, id)
		}
	}
	byAge := func(a, b string) int { return s.Taken[a].At.Compare(s.Taken[b].At) }
	slices.SortFunc(closed, byAge)
	slices.SortFunc(ended, byAge)
	return obsolete[:min(len(obsolete), cleanupBatch)], append(closed, ended...)
}

func tombstones(ids []string) []Record {
	records := make([]Record, len(ids))
	for i, id := range ids {
		records[i].Key = claimPrefix + id
	}
	return records
}

package model

import (
	"bytes"
	"cmp"
	"compress/flate"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// NumberedSettings are the settings with which a partition was processed from an input offset on.
type NumberedSettings struct {
	Number int64 `json:"number"` // counts from 1, and is the same in all partitions
	From   int64 `json:"from,omitempty"`
	// ClosedFrom is the event time before which closed deliveries may have been evicted under earlier settings; 0 if none.
	ClosedFrom int64           `json:"closed_from,omitempty"`
	Values     []Setting       `json:"values,omitempty"`  // as CheckpointRow.Settings
	Profile    json.RawMessage `json:"profile,omitempty"` // see input.Decoder.Definition; a stored entry may lack it
}

// PartitionSettings is what a tally says about the settings of its partition. A stored tally may lack it.
type PartitionSettings struct {
	Number     int64  // as in NumberedSettings
	Dimensions string // separated by commas
	Proposed   uint64 // the hash of the owner's settings; 0 if it may not change the partition to them
	Pending    bool   // they differ from those of the partition
	Deferred   bool   // as in CheckpointRow
	PlainKeys  bool   // that setting of the partition, which its hash leaves out
}

// SettingsLog is a list of [NumberedSettings], oldest first, as deflated JSON. Every epoch writes it, and
// consecutive settings are nearly equal, so each change adds only some tens of bytes.
type SettingsLog string

// The oldest settings are dropped beyond these limits. A replay from before the remaining ones is impossible.
const (
	maxSettingsEntries = 32
	maxSettingsBytes   = 32 << 10 // unless the current settings alone are larger
	maxInflatedBytes   = 64 << 20
)

var errSettingsLog = errors.New("the numbered settings of the checkpoint row are invalid")

// NewSettingsLog encodes at least one entry. The values of the last are left to [CheckpointRow.Settings].
func NewSettingsLog(entries []NumberedSettings) SettingsLog {
	entries = slices.Clone(entries[max(0, len(entries)-maxSettingsEntries):])
	entries[len(entries)-1].Values = nil
	for ; ; entries = entries[1:] {
		var b bytes.Buffer
		w, _ := flate.NewWriter(&b, flate.BestCompression) // fails only for an invalid level
		_ = json.NewEncoder(w).Encode(entries)             //nolint:errchkjson // profiles are valid JSON, and a buffer accepts every write
		if _ = w.Close(); b.Len() <= maxSettingsBytes || len(entries) == 1 {
			return SettingsLog(b.String())
		}
	}
}

// NumberedSettings returns the settings that the partition has had, oldest first. The last are the current
// ones. A row from before the migration may have none.
func (p *CheckpointRow) NumberedSettings() ([]NumberedSettings, error) {
	if p.SettingsLog == "" {
		return nil, nil
	}
	var entries []NumberedSettings
	inflated := io.LimitReader(flate.NewReader(strings.NewReader(string(p.SettingsLog))), maxInflatedBytes)
	if err := json.NewDecoder(inflated).Decode(&entries); err != nil {
		return nil, fmt.Errorf("%w: %w", errSettingsLog, err)
	}
	if len(entries) == 0 {
		return nil, errSettingsLog
	}
	entries[len(entries)-1].Values = p.Settings
	return entries, nil
}

// Switching reports whether some partitions have changed their settings, and the others have yet to follow.
// Their sum is then correct under neither.
func Switching(partitions []PartitionCounts) bool {
	if len(partitions) == 0 {
		return false
	}
	newest := slices.MaxFunc(partitions, func(a, b PartitionCounts) int { return cmp.Compare(a.Settings.Number, b.Settings.Number) })
	return slices.ContainsFunc(partitions, func(p PartitionCounts) bool {
		return 0 < p.Settings.Number && p.Settings.Number < newest.Settings.Number && p.SettingsHash != newest.SettingsHash
	})
}

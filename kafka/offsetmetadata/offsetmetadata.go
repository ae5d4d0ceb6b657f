// Package offsetmetadata has the text that a processor commits with each offset of its consumer group. Readers of a
// group's progress need it too, without the transactions.
package offsetmetadata

import (
	"fmt"
	"strconv"
	"strings"
)

// Metadata is committed with each offset of an epoch. It identifies the last consumed record, because
// the same offset may hold another one after the topic was recreated or truncated.
type Metadata struct {
	TopicID string
	Last    LastRecord
	Goal    int64 // see Input.Goal of package exactlyonce
}

// LastRecord identifies the last record consumed before an offset.
type LastRecord struct {
	Sum    uint64 // checksum; 0 if unknown
	Before int64  // offsets without a record between it and that offset
}

// Both formats are read back from committed offsets.
const (
	metadataFormat        = "epoch %s %x"
	skippedMetadataFormat = "epoch %s 0 %x %d"
	goalSuffix            = " until "
)

// String returns the text that is committed.
func (m Metadata) String() string {
	text := fmt.Sprintf(metadataFormat, m.TopicID, m.Last.Sum)
	if m.Last.Before > 0 && m.Last.Sum != 0 {
		text = fmt.Sprintf(skippedMetadataFormat, m.TopicID, m.Last.Sum, m.Last.Before)
	}
	if m.Goal > 0 {
		text += goalSuffix + strconv.FormatInt(m.Goal, 10)
	}
	return text
}

// Parse parses metadata. byProcessor is false if another client has committed the offset.
func Parse(metadata string) (m Metadata, byProcessor bool) {
	metadata, goal, _ := strings.Cut(metadata, goalSuffix)
	m.Goal, _ = strconv.ParseInt(goal, 10, 64) // 0 without one
	if _, err := fmt.Sscanf(metadata, skippedMetadataFormat, &m.TopicID, &m.Last.Sum, &m.Last.Before); err == nil {
		return m, true
	}
	m = Metadata{Goal: m.Goal}
	_, err := fmt.Sscanf(metadata, metadataFormat, &m.TopicID, &m.Last.Sum)
	return m, err == nil
}

// CommittedByEpoch reports whether an offset with this metadata was committed with an epoch that
// read the topic of this ID. An offset that an operator has reset proves nothing.
func CommittedByEpoch(metadata, topicID string) bool {
	m, byProcessor := Parse(metadata)
	return byProcessor && m.TopicID == topicID
}

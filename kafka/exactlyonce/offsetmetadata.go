package exactlyonce

import (
	"fmt"
	"strconv"
	"strings"
)

// offsetMetadata is committed with each offset of an epoch. It identifies the last consumed record, because
// the same offset may hold another one after the topic was recreated or truncated.
type offsetMetadata struct {
	topicID string
	last    lastRecord
	goal    int64 // see Input.Goal
}

// Both formats are read back from committed offsets.
const (
	metadataFormat        = "epoch %s %x"
	skippedMetadataFormat = "epoch %s 0 %x %d"
	goalSuffix            = " until "
)

func (m offsetMetadata) String() string {
	text := fmt.Sprintf(metadataFormat, m.topicID, m.last.sum)
	if m.last.before > 0 && m.last.sum != 0 {
		text = fmt.Sprintf(skippedMetadataFormat, m.topicID, m.last.sum, m.last.before)
	}
	if m.goal > 0 {
		text += goalSuffix + strconv.FormatInt(m.goal, 10)
	}
	return text
}

// parseOffsetMetadata parses metadata. byProcessor is false if another client has committed the offset.
func parseOffsetMetadata(metadata string) (m offsetMetadata, byProcessor bool) {
	metadata, goal, _ := strings.Cut(metadata, goalSuffix)
	m.goal, _ = strconv.ParseInt(goal, 10, 64) // 0 without one
	if _, err := fmt.Sscanf(metadata, skippedMetadataFormat, &m.topicID, &m.last.sum, &m.last.before); err == nil {
		return m, true
	}
	m = offsetMetadata{goal: m.goal}
	_, err := fmt.Sscanf(metadata, metadataFormat, &m.topicID, &m.last.sum)
	return m, err == nil
}

// CommittedByEpoch reports whether an offset with this metadata was committed with an epoch that
// read the topic of this ID. An offset that an operator has reset proves nothing.
func CommittedByEpoch(metadata, topicID string) bool {
	m, byProcessor := parseOffsetMetadata(metadata)
	return byProcessor && m.topicID == topicID
}

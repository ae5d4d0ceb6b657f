package exactlyonce

import (
	"fmt"
	"strconv"
	"strings"
)

// offsetMetadata is the metadata of the offsets that are committed with an epoch. It
// identifies the record that was read last: the same offset may be another record, in a
// topic that was deleted and created again, or where the brokers have lost the end of the log.
type offsetMetadata struct {
	topicID string
	last    lastRecord
	goal    int64 // see Input.Goal
}

// Releases that know no skipped offsets read the first format, and take the second for
// it, with a sum that is not known.
const (
	metadataFormat        = "epoch %s %x"
	skippedMetadataFormat = "epoch %s 0 %x %d"
	goalSuffix            = " until " // older releases ignore it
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

// parseOffsetMetadata reads metadata. It is not ours if somebody else has committed the offset.
func parseOffsetMetadata(metadata string) (m offsetMetadata, ours bool) {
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
	m, ours := parseOffsetMetadata(metadata)
	return ours && m.topicID == topicID
}

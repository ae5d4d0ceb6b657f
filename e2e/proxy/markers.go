package proxy

import (
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Marker is the outcome of one transaction, on its way from the coordinator to the partitions of one broker.
type Marker struct {
	Producer int64
	Commit   bool
	Topics   []string
}

// detour is added to the number of a partition or to a producer ID, so that the broker does not know it.
const detour = 1 << 20

// LoseMarkers changes a frame between brokers, so that a coordinator takes markers for written that never reach their
// topics. That is the effect of KAFKA-20734. lost returns those topics for each marker. Call it for all frames.
func LoseMarkers(f Frame, lost func(Marker) []string) error {
	switch {
	case f.API != WriteTxnMarkers:
		return nil
	case f.Answer:
		const header = 5 // the correlation ID, and no tagged field
		return confirmLost(f.Body[header:])
	default:
		header := headerAfterLength + len(f.ClientID) + 1
		return divert(f.Body[header:], int16(binary.BigEndian.Uint16(f.Body[2:])), lost)
	}
}

// divert and confirmLost change only numbers of a fixed size, so they can encode a body in place.
func divert(body []byte, version int16, lost func(Marker) []string) error {
	request := kmsg.WriteTxnMarkersRequest{Version: version}
	if err := request.ReadFrom(body); err != nil {
		return err
	}
	for i := range request.Markers {
		m := &request.Markers[i]
		marker, partitions := Marker{Producer: m.ProducerID, Commit: m.Committed}, map[string][]int32{}
		for _, topic := range m.Topics {
			marker.Topics, partitions[topic.Topic] = append(marker.Topics, topic.Topic), topic.Partitions
		}
		topics := lost(marker)
		// A broker may never answer a request in which a marker has only unknown partitions.
		if !slices.ContainsFunc(marker.Topics, func(topic string) bool { return !slices.Contains(topics, topic) }) {
			m.ProducerID += detour
			continue
		}
		for _, topic := range topics {
			for j := range partitions[topic] {
				partitions[topic][j] += detour
			}
		}
	}
	copy(body, request.AppendTo(nil))
	return nil
}

func confirmLost(body []byte) error {
	response := kmsg.WriteTxnMarkersResponse{Version: 1} // later versions have the same fields
	if err := response.ReadFrom(body); err != nil {
		return err
	}
	for i := range response.Markers {
		m := &response.Markers[i]
		m.ProducerID %= detour
		for _, topic := range m.Topics {
			for j := range topic.Partitions {
				if p := &topic.Partitions[j]; p.Partition >= detour {
					p.Partition, p.ErrorCode = p.Partition-detour, 0
				}
			}
		}
	}
	copy(body, response.AppendTo(nil))
	return nil
}

package desk

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/cespare/xxhash/v2"

	"deliverystat/model"
)

// acknowledgedKey is the key of the record with all acknowledgments.
// It is in the desk topic, because another team may own the input.
const acknowledgedKey = "acknowledged-warnings"

// Acknowledgment says that an operator has dealt with some incidents.
type Acknowledgment struct {
	By        string    `json:"by"`
	At        time.Time `json:"at"`
	Note      string    `json:"note,omitempty"`
	Incidents []string  `json:"incidents"` // fingerprints
	// Rejected has the number of outstanding events that it covers, by the fingerprint of their balance.
	Rejected map[string]int64 `json:"rejected,omitempty"`
}

// fingerprint changes when an incident occurs again, so that an acknowledgment never covers what
// its author has not seen.
func fingerprint(in *model.Incident) string {
	return strconv.FormatUint(xxhash.Sum64(fmt.Appendf(nil, "%s%s %s %d %d %d", in.Cause, in.Field, in.Source, in.Partition, in.To, in.At)), 36)
}

// isBalance reports whether in stands for the outstanding events of a topic with one reason, which is its Field.
func isBalance(in *model.Incident) bool { return in.Cause == model.CauseRejected && in.Field != "" }

// Acknowledgment returns the acknowledgment of an incident, or nil. A balance of rejected events is acknowledged if it
// is no higher than it was at its latest acknowledgment.
func (s *State) Acknowledgment(in *model.Incident) *Acknowledgment {
	if len(s.acknowledged) == 0 {
		return nil
	}
	id := fingerprint(in)
	for i := range slices.Backward(s.acknowledged) {
		a := &s.acknowledged[i]
		covered, hasBalance := a.Rejected[id]
		switch {
		case hasBalance && in.Count > covered:
			return nil
		case hasBalance, slices.Contains(a.Incidents, id):
			return a
		}
	}
	return nil
}

// Acknowledge returns the record by which a acknowledges the chosen incidents. It keeps only those
// earlier acknowledgments that cover one of the current incidents.
func (s *State) Acknowledge(a Acknowledgment, chosen, current []model.Incident) []Record {
	all := slices.DeleteFunc(slices.Clone(s.acknowledged), func(previous Acknowledgment) bool {
		return !slices.ContainsFunc(current, func(in model.Incident) bool {
			id := fingerprint(&in)
			return slices.Contains(previous.Incidents, id) || previous.Rejected[id] > 0 && !coversTopic(chosen, in.Source)
		})
	})
	a.At, a.Incidents, a.Rejected = a.At.UTC().Truncate(time.Second), nil, map[string]int64{}
	for i := range chosen {
		a.Incidents = append(a.Incidents, fingerprint(&chosen[i]))
	}
	for i := range current {
		if in := &current[i]; isBalance(in) && coversTopic(chosen, in.Source) {
			a.Rejected[fingerprint(in)] = in.Count
		}
	}
	return []Record{{Key: acknowledgedKey, Value: encode(append(all, a))}}
}

// coversTopic reports whether the chosen incidents include the rejected events of a source, or of the input.
func coversTopic(chosen []model.Incident, source string) bool {
	return slices.ContainsFunc(chosen, func(in model.Incident) bool { return in.Cause == model.CauseRejected && in.Source == source })
}

func (s *State) setAcknowledged(r Record) error {
	var all []Acknowledgment
	if r.Value != nil {
		if err := json.Unmarshal(r.Value, &all); err != nil {
			return err
		}
	}
	s.acknowledged, s.acknowledgedVersion = all, r.Offset+1
	return nil
}

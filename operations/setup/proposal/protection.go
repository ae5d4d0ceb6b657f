package proposal

import (
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/operations/setup/trial"
)

// This file handles stray scans: live events that follow an outcome closely, and do not mean that the delivery goes on.

// protect writes the key protect if the sample is a feed of scans, and live events undo its successes. It always asks,
// because an outcome that was taken back has the same events. The absence of that key from an earlier proposal is an answer.
func (w *writer) protect() {
	s := w.sample
	isAnswered := s.given.top.sets("protect") || s.given.proposed && !s.statusChanged
	if isAnswered || s.mirrorsDatabase(w.roles) {
		return
	}
	p, err := input.ParseProfile([]byte(w.profile("")))
	if err != nil { // writer.finish reports it
		return
	}
	if w.checkIDs(p).severalParcels { // the first parcel would close its order for good
		return
	}
	if setting, question := s.review(decoderOf(p), trial.SettingsOf(p)).ProposedProtection(); setting != "" {
		w.rest += "# ? " + question + "\n" + setting + "\n"
	}
}

// mirrorsDatabase reports whether the sample is a change stream or comes from an outbox. A live event after an outcome
// is then a deliberate correction. An outbox router leaves only the name of the topic, or the event's ID in a header.
func (s *Sample) mirrorsDatabase(r *roles) bool {
	if s.tool != "" || s.outbox || r.inRows || s.byPath["$header.id"] != nil {
		return true
	}
	return slices.ContainsFunc(s.examined, func(one samples.Record) bool {
		return strings.Contains(strings.ToLower(one.Topic), "outbox")
	})
}

// visit is a stay of a delivery in a status.
type visit struct {
	status *status
	at     int64
	row    int // the first event of the stay
}

// withoutStrayScans cuts off the last visits of each delivery, if they only step back briefly from a status that may be
// an end, and the delivery then rests. Otherwise a few stray scans would hide that end. end is the sample's last time.
func withoutStrayScans(deliveries [][]visit, end int64) {
	precedes := map[[2]*status]int{}
	for _, visits := range deliveries {
		countOrder(visits, precedes)
	}
	for d, visits := range deliveries {
		last := visits[len(visits)-1]
		if last.at == 0 || time.Duration(end-last.at) <= trial.StrayPeriod {
			continue
		}
		for i := len(visits) - 2; i >= 0 && time.Duration(last.at-visits[i].at) <= trial.StrayPeriod; i-- {
			from := visits[i].status
			goesOn := slices.ContainsFunc(visits[i+1:], func(later visit) bool {
				return precedes[[2]*status{later.status, from}] <= precedes[[2]*status{from, later.status}]
			})
			if mayBeEnd := from.stage.terminal || !from.stage.known(); mayBeEnd && !goesOn {
				deliveries[d] = visits[:i+1]
				break
			}
		}
	}
}

package simulator

// Truth holds the expected counts after all records of a market, as the command simulate writes
// them.
type Truth struct {
	Counts    map[string]int `json:"counts"` // every live status
	Live      int            `json:"live"`
	Closed    map[string]int `json:"closed"` // every terminal status, within the window
	Events    int            `json:"events"` // records, malformed ones included
	Malformed int            `json:"malformed"`
}

// Truth returns the truth about the records that Next has returned so far.
func (m *Market) Truth() Truth {
	live, _ := m.reference.Counts("")
	t := Truth{Counts: live, Closed: m.reference.Closed(), Events: m.next, Malformed: m.produced.Malformed}
	for _, n := range live {
		t.Live += n
	}
	return t
}

package report

// Figures are the counts of some closed deliveries. Those of several groups can be added up.
type Figures struct {
	Deliveries int64 `json:"deliveries"`
	// Closed has the deliveries by outcome.
	Closed map[string]int64 `json:"closed"`
	// Arrived counts the deliveries with an arrival, whatever their outcome is.
	Arrived int64 `json:"arrived"`
	// OnTime and Late count the arrivals with a known delay, against the first promise.
	OnTime int64 `json:"on_time"`
	Late   int64 `json:"late"`
	// OnTimeByLatest counts those of both that have kept the latest promise.
	OnTimeByLatest int64 `json:"on_time_by_latest"`
	// Attempted counts the deliveries with an arrival or a failed attempt.
	Attempted int64 `json:"attempted"`
	// FirstAttempt counts the arrivals without an earlier failed attempt.
	FirstAttempt int64 `json:"first_attempt"`
}

// Promised returns the number of arrivals with a known delay.
func (f *Figures) Promised() int64 { return f.OnTime + f.Late }

// add adds one delivery if n is 1, and takes it back if n is -1.
func (f *Figures) add(outcome string, v verdict, n int64) {
	count := func(figure *int64, applies bool) {
		if applies {
			*figure += n
		}
	}
	f.Deliveries += n
	f.Closed[outcome] += n
	count(&f.Arrived, v.arrived)
	count(&f.OnTime, v.onTime)
	count(&f.Late, v.late)
	count(&f.OnTimeByLatest, v.onTimeByLatest)
	count(&f.Attempted, v.arrived || v.failed)
	count(&f.FirstAttempt, v.arrived && !v.failed)
}

// Group has the figures of one value of a field. The value of the deliveries without one is "".
type Group struct {
	Figures

	Value string
}

package comparison

// Attributes is what one comparison has found in the named attributes of live deliveries. No count depends on an
// attribute, so these differences raise no warning and enter no limit.
type Attributes struct {
	// Compared has the names of the attributes that the export has, in alphabetical order.
	Compared []string `json:"compared"`
	// Differences counts the live deliveries in which an attribute still differs after the run.
	Differences int64 `json:"differences"`
	// Repaired counts the further deliveries whose attributes the run has repaired.
	Repaired int64 `json:"repaired,omitempty"`
	// Disputed names the attributes of which the export contradicts so many values that the job has left them.
	Disputed []string `json:"disputed,omitempty"`
}

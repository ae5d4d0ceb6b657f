package processors

import "fmt"

// PartitionsError is returned when the input has more partitions than the tables were built for.
// Every command reports this error with the same words.
type PartitionsError struct {
	Input   string // topic
	Was, Is int
}

// Error names the cause and the repair.
func (e *PartitionsError) Error() string {
	return fmt.Sprintf("partitions were added to the input %[1]s (it has %[2]d, the tables were built for %[3]d), "+
		"so the events of a delivery are split between partitions; do not extend or recreate the tables: "+
		"run topics create and serve with a new --topic-prefix, with %[1]s in --sources and without --events-topic "+
		"(docs/how-to/rebuild.md#partitions-were-added-to-the-input)", e.Input, e.Is, e.Was)
}

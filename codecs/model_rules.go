package codecs

// Rules is the version of the rules that say what a record means: how events are
// read, and how those of one delivery are ordered. A table keeps the rules that it
// was begun with, so that its rows stay a function of its input whatever release
// works on it.
type Rules int

const (
	// Rules1 are those of tables whose progress rows name none.
	Rules1 Rules = 1
	// Rules2 are those of new tables.
	Rules2 Rules = 2
	// LatestRules are what a decoder goes by unless it is told otherwise.
	LatestRules = Rules2
)

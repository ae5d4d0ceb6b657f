package codecs

// Rules is the version of the rules that say what a record means: how events are
// read, and how those of one delivery are ordered. A table keeps the rules that it
// was begun with, so that its rows stay a function of its input whatever release
// works on it.
type Rules int

const (
	// Rules1 are those of tables whose progress rows name none.
	Rules1 Rules = 1
	// Rules2 are those of tables that release 02ee008 created.
	Rules2 Rules = 2
	// Rules3 are those of new tables. Invalid optional fields are repaired, synonyms of statuses are
	// known, paths continue inside strings, only applies to envelopes, absent fields and other
	// spellings, and the deletes of Maxwell, Canal and AWS DMS are recognized.
	Rules3 Rules = 3
	// LatestRules are what a decoder goes by unless it is told otherwise.
	LatestRules = Rules3
)

package codecs

// Rules is the semantics version, which fixes how events are decoded and ordered. A table is pinned
// to the version that created it, so its rows stay a function of its input in every release.
type Rules int

const (
	// Rules1 is the version of tables whose checkpoint rows name none.
	Rules1 Rules = 1
	// Rules2 is the version of tables that release 0.2.0 created.
	Rules2 Rules = 2
	// Rules3 is the version of tables that release 0.3.0 created. It repairs invalid optional fields, accepts status
	// synonyms, follows paths into strings, applies the filter "only" to envelopes, absent fields
	// and other spellings, and recognizes the deletes of Maxwell, Canal and AWS DMS.
	Rules3 Rules = 3
	// Rules4 is the version of new tables. It remembers the endings of evicted deliveries, closes a
	// delivery at the start of its terminal status, and tells the deliveries of a reused ID apart. It reads
	// the change events of all tools alike and in commit order, and a list of delivery IDs.
	Rules4 Rules = 4
	// LatestRules is a decoder's default version.
	LatestRules = Rules4
)

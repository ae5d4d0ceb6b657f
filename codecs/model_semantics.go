package codecs

// Rules is the semantics version, which fixes how events are decoded and ordered. A table is pinned
// to the version that created it, so its rows stay a function of its input in every release.
type Rules int

const (
	// Rules1 is the version of tables whose checkpoint rows name none.
	Rules1 Rules = 1
	// Rules2 is the version of tables that release 0.2.0 created.
	Rules2 Rules = 2
	// Rules3 is the version of new tables. It repairs invalid optional fields, accepts status
	// synonyms, follows paths into strings, applies the filter "only" to envelopes, absent fields
	// and other spellings, and recognizes the deletes of Maxwell, Canal and AWS DMS.
	Rules3 Rules = 3
	// LatestRules is a decoder's default version.
	LatestRules = Rules3
)

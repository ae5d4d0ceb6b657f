package tablestore

// Change is one row written to a table; a nil Value is a tombstone.
type Change struct {
	Key   string
	Value []byte
}

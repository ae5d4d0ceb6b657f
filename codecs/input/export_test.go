package input

// Unindexed returns a decoder like d that scans the JSON again for each lookup.
func (d *Decoder) Unindexed() *Decoder {
	other := *d
	other.unindexed = true
	return &other
}

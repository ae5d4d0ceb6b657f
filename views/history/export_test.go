package history

// Size returns how many bytes of memory the records take.
func (h *History) Size() (n int) {
	for _, o := range h.hours {
		n += len(o.records)
	}
	return n
}

// Values is how many values of each dimension a record has.
const Values = maxValues

package history

import "deliverystat/model"

// Size returns how many bytes of memory the records take.
func (h *History) Size() (n int) {
	for _, o := range h.hours {
		n += len(o.records)
	}
	return n
}

// Values is how many values of each dimension the record of each minute has.
const Values = minuteValues

// Hourly returns the hourly record of past, which has all values.
func Hourly(past *model.PastCounts) *model.PastCounts {
	return withinBudget(withLargest(past, hourValues))
}

// OfAMinute returns the record of any other minute.
func OfAMinute(past *model.PastCounts) *model.PastCounts { return withLargest(past, minuteValues) }

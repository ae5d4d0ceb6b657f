package codecs

// LiveQuery asks for live deliveries. Its zero value asks for all of them, in
// key order.
type LiveQuery struct {
	Status  *Status          // nil: any
	Where   []DimensionValue // all of them hold
	OrderID string           // "" = any
	Search  string           // a part of the delivery ID or of the order ID, in any letter case; "" = any
	// TakenBy is who has the delivery, "" for nobody, by what Taken says of all that are
	// taken; nil: whoever has it.
	TakenBy *string
	Taken   map[string]Taken // by delivery ID; not changed any more
	// Before leaves out the deliveries that are in their status since then or later; 0: none.
	Before int64 // Unix nanoseconds
	// Stuck leaves out those that have been in their status no longer than these limits
	// allow, at the time Now; nil: none.
	Stuck *Limits
	Now   int64 // Unix nanoseconds

	Order ListOrder
	After *LiveKey // nil: from the beginning
	Limit int      // 0: numbers only
}

// ListOrder is the order of a list. Deliveries with the same place come by ID.
type ListOrder uint8

// The orders of lists.
const (
	ByID     ListOrder = iota // byte by byte
	BySince                   // the one that is longest in its status first
	ByExcess                  // the one that is longest beyond its limit first; with Stuck only
)

// DimensionValue is one value of a counted dimension.
type DimensionValue struct {
	Dimension Attribute
	Value     string
}

// LiveKey is the place of a delivery in a list.
type LiveKey struct {
	Time      int64 // by which the list is ordered; with ByID it does not matter
	ID        string
	Partition int32
}

// LivePage is a part of a list, and what it reflects.
type LivePage struct {
	Deliveries []Delivery
	// Total is how many match, on whatever page, and Counts how many would in each status, by
	// its rank, if any were asked for. A page that goes on after another has neither.
	Total  int64
	Counts []int64
	Next   *LiveKey // nil: nothing follows
	At     Reflected
}

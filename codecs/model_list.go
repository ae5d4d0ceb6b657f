package codecs

// LiveQuery asks for live deliveries, or with Closed for closed ones. Its zero value asks for all of them, in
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

	// Closed asks for the closed deliveries that are still in the table, instead of the live
	// ones. TakenBy, Before and Stuck do not apply, and the order is ByID or ByClosing.
	Closed      bool
	ClosedSince int64 // with Closed: only those that closed then or later, in Unix nanoseconds; 0: all
	// WithClosed also asks for the closed deliveries of OrderID that match Where: see LivePage.Closed.
	WithClosed bool

	// SnoozedLast puts deliveries whose claim has an end after all others, except in the order ByID.
	SnoozedLast bool

	Order ListOrder
	After *LiveKey // nil: from the beginning
	Limit int      // 0: numbers only
}

// ListOrder is the order of a list. Deliveries with the same place come by ID.
type ListOrder uint8

// The orders of lists.
const (
	ByID      ListOrder = iota // byte by byte
	BySince                    // the one that is longest in its status first
	ByExcess                   // the one that is longest beyond its limit first; with Stuck only
	ByClosing                  // the most recently closed first; with Closed only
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
	Closed []Delivery // for WithClosed: the most recently closed first, at most Limit
}

// GroupQuery asks for statistics of the live deliveries.
type GroupQuery struct {
	By        [][]Attribute // each element is one grouping, by one or two counted dimensions
	Where     []DimensionValue
	Limits    *Limits // the stuck thresholds; not nil
	Now       int64   // Unix nanoseconds
	Durations bool    // compute Stays.Median and Stays.P90
}

// LiveGroups is the result of a GroupQuery.
type LiveGroups struct {
	All []Stays       // by rank of the status
	By  [][]LiveGroup // for each grouping, in no order; only groups with live deliveries
	At  Reflected
}

// LiveGroup is the live deliveries that have the same values of one or two dimensions.
type LiveGroup struct {
	Values [2]string
	Stays  []Stays // by rank of the status
}

// Stays describes the live deliveries in one status.
type Stays struct {
	Live, Stuck int32
	// Median and P90 are nearest-rank percentiles of the whole seconds that they have been in it.
	Median, P90 int32
}

// SumStays adds up Live and Stuck.
func SumStays(all []Stays) (sum Stays) {
	for _, s := range all {
		sum.Live += s.Live
		sum.Stuck += s.Stuck
	}
	return sum
}

package model

// LiveQuery selects live deliveries, or with Closed, closed ones. The zero value selects all live
// deliveries, in key order.
type LiveQuery struct {
	Status *Status          // nil: any
	Where  []DimensionValue // all must match
	// Attributes selects the deliveries that have all these values; "" stands for no value.
	Attributes map[string]string
	OrderID    string // "" = any
	Search     string // a part of the delivery ID or order ID, or the end of an attribute; "" = any
	// SearchWhole says that Search must be a whole ID, order ID or attribute.
	SearchWhole bool
	// IDs selects the live deliveries whose ID is a key with the value true; nil: any.
	IDs map[string]bool
	// ClaimedBy selects the deliveries that this person has claimed: "" for unclaimed ones, nil for
	// any.
	ClaimedBy *string
	Claims    map[string]Claim // all claims, by delivery ID; immutable
	// Before excludes deliveries that entered their status at or after this time; 0: none.
	Before int64 // Unix nanoseconds
	// Stuck selects the deliveries that exceed these thresholds at the time Now; nil: any.
	Stuck *Limits
	Now   int64 // Unix nanoseconds
	// Promise selects the deliveries that are Overdue, or AtRisk by Margins, at the time Now; NotJudged: any.
	Promise Punctuality
	Margins *Limits // as Limits.AtRisk

	// Closed asks for the closed deliveries that are still in the table, instead of the live
	// ones. ClaimedBy, Before, Stuck and Promise do not apply, and the order is ByID or ByClosing.
	Closed      bool
	ClosedSince int64 // with Closed: only those that closed then or later, in Unix nanoseconds; 0: all
	// Late selects the deliveries that count as [PromiseCounts.Late]. ClosedSince and ByClosing then refer to the
	// arrival, also for live deliveries.
	Late     bool
	WithLive bool // with Closed and Late: the live deliveries too
	// WithClosed also asks for the closed deliveries of OrderID that match Where: see LivePage.Closed.
	WithClosed bool

	// SnoozedLast puts deliveries whose claim has an end after all others, except in the order ByID.
	SnoozedLast bool

	Order ListOrder
	After *LiveKey // nil: from the beginning
	Limit int      // 0: numbers only
}

// ListOrder is the order of a list. Deliveries that tie are ordered by ID.
type ListOrder uint8

// The orders of lists.
const (
	ByID      ListOrder = iota // byte by byte
	BySince                    // longest time in status first
	ByExcess                   // furthest past its threshold first; with Stuck only
	ByClosing                  // the most recently closed first; with Closed or Late only
	ByPromise                  // the earliest promise first; with Promise only
	ByRecency                  // the most recently stuck first, or without Stuck, the latest promise; with Stuck or Promise only
)

// DimensionValue is one value of a counted dimension.
type DimensionValue struct {
	Dimension Dimension
	Value     string
}

// LiveKey is the sort key of a delivery in a list, used as a cursor.
type LiveKey struct {
	Time      int64 // the sort time; unused with ByID
	ID        string
	Partition int32
}

// LivePage is one page of a list, with the position that it reflects.
type LivePage struct {
	Deliveries []Delivery
	// Total is the number of matches on all pages. Counts is that number for each status, by rank,
	// ignoring LiveQuery.Status. Only the first page has them.
	Total  int64
	Counts []int64
	Next   *LiveKey // nil on the last page
	At     Reflected
	Closed []Delivery // for WithClosed: the most recently closed first, at most Limit
}

// GroupQuery asks for statistics of the live deliveries.
type GroupQuery struct {
	By        [][]Dimension // each element is one grouping, by one or two counted dimensions
	Where     []DimensionValue
	Limits    *Limits // the stuck thresholds; not nil
	Now       int64   // Unix nanoseconds
	Durations bool    // compute Stays.Median and Stays.P90

	// Closed deliveries are not counted by attributes, so with either of these, only live ones are counted.
	Attributes  map[string]string // as in LiveQuery
	ByAttribute string            // in place of By, one grouping by this attribute

	// Promises asks for PromiseCounts, and for the groups that have only closed deliveries.
	Promises    bool
	ClosedSince int64 // counts the closings and arrivals from the start of this step of the window; 0: the whole window

	// Select, if not nil, limits each grouping by one dimension to the values that it accepts. The other
	// deliveries form one group, see [LiveGroup.Others].
	Select func(dimension Dimension, value string) bool

	// Compact asks for LiveGroups.Lists in place of LiveGroups.By, whose groups take hundreds of bytes each.
	Compact bool
}

// GroupList holds the groups of one grouping in little memory, in no order. It is safe for concurrent use.
type GroupList interface {
	// Len returns the number of groups.
	Len() int
	// Read overwrites out with group i, and reuses its slices.
	Read(i int, out *LiveGroup)
}

// LiveGroups is the result of a GroupQuery.
type LiveGroups struct {
	All []Stays       // by rank of the status
	By  [][]LiveGroup // for each grouping, in no order; only groups with live deliveries
	At  Reflected

	Lists []GroupList // in place of By, for GroupQuery.Compact

	// These are nil unless promises were requested.
	Promises []PromiseCounts // by rank of the status
	Window   *ClosedWindow   // without Narrow
}

// LiveGroup is the live deliveries that have the same values of one or two dimensions.
type LiveGroup struct {
	Values [2]string
	Stays  []Stays // by rank of the status

	Promises []PromiseCounts // likewise; nil unless requested
	Others   bool            // it has the values that GroupQuery.Select rejected, and Values is empty
}

// PromiseCounts counts deliveries by how they stand with their promise.
type PromiseCounts struct {
	WithPromise, Overdue, AtRisk int32 // live ones
	Closed                       int32 // those that closed in the window
	// These have arrived in the window, and may be live or closed. Arrived includes the ones that are not judged.
	OnTime, Late, Arrived int32
}

// Add adds other to p.
func (p *PromiseCounts) Add(other PromiseCounts) {
	*p = PromiseCounts{
		p.WithPromise + other.WithPromise, p.Overdue + other.Overdue, p.AtRisk + other.AtRisk,
		p.Closed + other.Closed, p.OnTime + other.OnTime, p.Late + other.Late, p.Arrived + other.Arrived,
	}
}

// SumPromises adds up the counts of all statuses.
func SumPromises(all []PromiseCounts) (sum PromiseCounts) {
	for _, p := range all {
		sum.Add(p)
	}
	return sum
}

// Stays holds the status statistics of the live deliveries in one status.
type Stays struct {
	Live, Stuck int32
	// Median and P90 are nearest-rank percentiles of the time in status so far, in seconds. A scheduled
	// delivery waits from its start, and is left out before it.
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

// These values of a [LiveQuery] select and order the deliveries that need attention. All need its Margins and Now.
const (
	// NeedsAttention, as its Promise, selects the deliveries that are at risk, overdue, or stuck by its Stuck.
	NeedsAttention Punctuality = 255
	// ByUrgency, as its Order, starts with the deliveries whose promise can still be kept.
	ByUrgency ListOrder = 255
	// ByPriority, as its Order, ends with the deliveries that are only near their promise, because most of them arrive on time.
	ByPriority ListOrder = 254
)

// RanksByAttention reports whether order sorts by the need for attention.
func RanksByAttention(order ListOrder) bool { return order == ByUrgency || order == ByPriority }

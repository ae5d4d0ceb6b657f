package processorstest

import (
	"slices"
	"time"

	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// Aspects are the results that a property compares.
type Aspects uint8

// The aspects.
const (
	Status Aspects = 1 << iota
	Promises
	Dimensions
	Since // for a closed delivery, closed_at
	Stays
	Report // the closed deliveries that the summaries give

	// RowValues are the order ID and the fields that can be dimensions, in the properties that compare single rows.
	// Their ties are not generated, or are left out by [ModelCoverage].
	RowValues

	Counts = Status | Promises | Dimensions | Since
)

// Exemption is a case in which the manual does not promise the right result in every order of arrival. Each is a limit
// in docs/reference/limits.md#order-of-events, or in the README.md of this package.
type Exemption struct {
	Name    string
	Aspects Aspects // that may be wrong

	// ToEvent is for the comparisons with the reference model, which leave out the events for which it is true.
	ToEvent func(a *AppliedEvents, next *model.Event) bool
	// ToSet is for the comparisons of several orders of arrival, in which the results of such a set may differ.
	ToSet func(rules *referencemodel.Rules, set []model.Event) bool
	// ToOrder is for the same comparisons, which leave out the orders in which it is true for an event.
	ToOrder func(next *model.Event, hasDelivery bool) bool

	// Example must have a wrong result without the exemption, so an exemption cannot outlive its limit.
	Example Example
}

// Exemptions returns all that the properties of the counts and of the summaries exclude, except that their generators stay
// below what a row keeps: 16 repeats of a status, and 64 event times of an ID.
func Exemptions() []Exemption {
	return slices.Concat(exemptionsOfTies(), exemptionsOfDeletes(), exemptionsOfForgetting(), exemptionsOfSummaries())
}

func exemptionsOfTies() []Exemption {
	return []Exemption{
		{
			Name: "tie about a value", Aspects: Dimensions, ToEvent: (*AppliedEvents).tiesAboutDimension, ToSet: hasTieAboutDimension,
			Example: events(
				event("DELIVERED", 0, in("north"), withID("a")), tick(30), event("RETURNING", 1), event("DELIVERED", 0, in("south"), withID("b")),
			),
		},
		{
			Name: "event within a tie", Aspects: Status | Dimensions | Since, ToEvent: (*AppliedEvents).splitsTie,
			Example: Example{BySequence: true, Events: []model.Event{
				event("DELIVERING", 0, sequence(2), in("north")), event("DELIVERING", 1, sequence(1), in("south")),
				event("DELIVERING", 1, sequence(3)), event("CANCELLED", 5, sequence(4)),
			}},
		},
		{
			Name: "tie against the ranks", Aspects: Stays, ToSet: hasTieAgainstRank,
			Example: events(event("PICKED_UP", 0, sequence(1)), event("DELIVERED", 5, sequence(3)), event("ASSIGNED", 0, sequence(2))),
		},
		{
			Name: "dropped sequence and a correction", Aspects: Status | Since, ToEvent: (*AppliedEvents).correctsDroppedTie,
			Example: events(
				event("PICKED_UP", 10, sequence(2)), event("DELIVERED", 40, sequence(4)),
				event("DELIVERED", 10, sequence(1)), event("CANCELLED", 20, sequence(3), deleted),
			),
		},
		{
			Name: "dropped sequence of an earlier delivery", Aspects: Report, ToEvent: (*AppliedEvents).reportsDroppedTie,
			Example: events(event("RETURNING", 0, sequence(2)), event("ASSIGNED", 30, sequence(3)), event("CANCELLED", 0, sequence(1))),
		},
		{
			Name: "dropped sequence and the arrival", Aspects: Promises | Report, ToEvent: (*AppliedEvents).arrivesByDroppedTie,
			Example: Example{Profile: "successful: [DELIVERING, DELIVERED]\nprotect: {DELIVERED: 1h}", Events: []model.Event{
				event("DELIVERING", 0, sequence(1)), event("CREATED", 5, sequence(3)),
				event("DELIVERED", 8, sequence(4)), event("DELIVERED", 5, sequence(2)),
			}},
		},
		{
			Name: "dropped sequence and a late correction or report", Aspects: Since, ToSet: needsEarlierSequence,
			Example: Example{
				Family: "corrections of streams", Records: "row PICKED_UP 10 #12, row PICKED_UP 25 #27, DELIVERED 10 reported by carrier at 25",
			},
		},
		{
			Name: "report that ties with a change", Aspects: Counts, ToSet: hasReportAtChangeAfterRemoval,
			Example: Example{
				Family: "corrections of streams", Final: true,
				Records: "remove DELIVERED 20, DELIVERED 10 reported by carrier at 25, row PICKED_UP 25 #27, PICKED_UP 30",
			},
		},
	}
}

func exemptionsOfDeletes() []Exemption {
	return []Exemption{
		{
			Name: "moved row and another source", Aspects: Counts, ToSet: hasMoveBeforeUnsequencedEvent,
			Example: Example{Family: "deletes that cancel", Final: true, Records: "row CREATED 0 #2, PICKED_UP 10, delete of the key 0 #1"},
		},
		{
			Name: "tombstone", Aspects: Counts, ToSet: hasTombstone,
			Example: Example{Family: "tombstones and cleanups", Records: "row PICKED_UP 0 #2, tombstone 15"},
		},
		{
			Name: "cleanup without a delivery", Aspects: Counts, ToOrder: isCleanupWithoutDelivery,
			Example: Example{Family: "tombstones and cleanups", Records: "delete of DELIVERED 15 #16, PICKED_UP 10"},
		},
	}
}

func exemptionsOfForgetting() []Exemption {
	return []Exemption{
		{
			Name: "older than the endings", Aspects: Counts, ToEvent: (*AppliedEvents).outlastsEndings,
			Example: events(event("DELIVERED", 0), event("DELIVERED", 800)),
		},
		{
			Name: "scan before the closing that overrules it", Aspects: Dimensions | RowValues,
			ToEvent: (*AppliedEvents).overrulesReplacingScan, ToSet: hasReplacingScanAfterFinal,
			Example: Example{Profile: "protect: {DELIVERED: 6h}", Events: []model.Event{
				event("PICKED_UP", 0, in("north")), event("DELIVERING", 2, in("south")), event("DELIVERED", 1),
			}},
		},
		{
			Name: "promise that two deliveries share", Aspects: Promises, ToEvent: (*AppliedEvents).needsDroppedPromise,
			Example: events(
				event("CREATED", 0, promisedBy(40)), event("CREATED", 30, promisedBy(40)), event("PICKED_UP", 32, promisedBy(40)),
				event("ASSIGNED", 31, promisedBy(50)), event("CANCELLED", 1),
			),
		},
	}
}

func exemptionsOfSummaries() []Exemption {
	return []Exemption{
		{
			Name: "values of an earlier delivery", Aspects: Report, ToEvent: (*AppliedEvents).needsReplacedValue,
			Example: events(event("CREATED", 0, in("north")), event("CREATED", 30, in("south")), event("DELIVERED", 1)),
		},
		{
			Name: "opening within the lateness of a closing", Aspects: Report, ToEvent: (*AppliedEvents).opensTooSoon,
			Example: Example{TerminalSkew: 3 * time.Hour, Events: []model.Event{event("DELIVERED", 0), event("CREATED", 25), event("CANCELLED", 23)}},
		},
	}
}

// ExemptionOfSet returns the name of the exemption that lets an aspect of a set depend on the order of arrival, or "".
func ExemptionOfSet(rules *referencemodel.Rules, set []model.Event, aspect Aspects, exemptions []Exemption) string {
	i := slices.IndexFunc(exemptions, func(x Exemption) bool { return x.Aspects&aspect != 0 && x.ToSet != nil && x.ToSet(rules, set) })
	if i < 0 {
		return ""
	}
	return exemptions[i].Name
}

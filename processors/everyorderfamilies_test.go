package processors

import (
	"time"

	"deliverystat/counting"
)

// family is an alphabet of TestEveryOrderOfArrival with its settings. Many records of an alphabet have the same time,
// because a rule is most likely to depend on the order of arrival at a tie.
type family struct {
	name    string
	records func(a *alphabet)
	final   string // the final statuses of the runs that have any; the default is DELIVERED
	skew    time.Duration
	orderBy counting.Order
}

var (
	oneStatus     = []string{"PICKED_UP"}
	twoStatuses   = []string{"PICKED_UP", "DELIVERED"}
	threeStatuses = []string{"CREATED", "PICKED_UP", "DELIVERED"}
	fourStatuses  = []string{"CREATED", "PICKED_UP", "DELIVERED", "CANCELLED"}
)

var families = []family{
	{name: "plain times", records: plainTimes},
	{name: "plain ties", records: func(a *alphabet) {
		a.eventsAt(fourStatuses, 0, 10, 20, nextDay)
		a.events(fourStatuses, 10, withSequence(1))
		a.events(fourStatuses, 10, withSequence(2))
		a.events(twoStatuses, 10, withRegion("north"))
		a.events(twoStatuses, 10, withRegion("south"))
	}},
	{name: "deletes that remove", records: deletesWith("remove")},
	{name: "deletes that cancel", records: deletesWith("CANCELLED"), final: "DELIVERED, CANCELLED"},
	{name: "soft deletes", records: func(a *alphabet) {
		a.softDeletes(threeStatuses, 0, 10, 20)
		a.eventsAt(twoStatuses, 10, 15, nextDay)
	}},
	{name: "reported closings", records: func(a *alphabet) {
		a.eventsAt(fourStatuses, 0, 10, 20, nextDay)
		for _, outcome := range []string{"DELIVERED", "CANCELLED"} {
			a.reportedClosing("carrier", outcome, 5, 15)
			a.reportedClosing("carrier", outcome, 10, 25)
			a.reportedClosing("carrier", outcome, 10, nextDay+5)
			a.reportedClosing("shop", outcome, 10, 25)
		}
	}},
	{name: "reported changes", records: func(a *alphabet) {
		a.eventsAt(twoStatuses, 10, 15)
		for _, read := range []int{11, 12, 21, 22} {
			a.dmsChange("delete", "PICKED_UP", 10, read)
			for _, status := range twoStatuses {
				a.dmsChange("update", status, 0, read)
				a.dmsChange("update", status, 10, read)
			}
		}
	}},
	{name: "tombstones and cleanups", records: func(a *alphabet) {
		a.commits("remove", twoStatuses, 0, 20)
		a.eventsAt(twoStatuses, 5, 10, 25)
		a.tombstone(15)
		a.deletion("delete of DELIVERED", "remove", 15, sampleRow("DELIVERED", 0, ""))
	}},
	{name: "corrections of events", records: func(a *alphabet) {
		a.eventsAt(threeStatuses, 0, 10, 15, 30)
		a.events(oneStatus, nextDay)
		a.events(twoStatuses, 10, withSequence(1))
		a.events(twoStatuses, 10, withRegion("north"))
		a.corrections(10)
		a.corrections(20)
	}},
	{name: "corrections of streams", records: func(a *alphabet) {
		a.eventsAt(oneStatus, 0, 30)
		a.commits("remove", twoStatuses, 10, 25)
		a.softDeletes(oneStatus, 0, 5)
		a.reportedClosing("carrier", "DELIVERED", 5, 15)
		a.reportedClosing("carrier", "DELIVERED", 10, 25)
		a.dmsChange("update", "CREATED", 15, 16)
		a.corrections(10)
		a.corrections(20)
	}},
	{name: "promises", records: func(a *alphabet) {
		for _, minute := range []int{0, 20, nextDay} {
			a.events(threeStatuses, minute, withPromise(minute+15))
			a.events(twoStatuses, minute, withPromise(minute+25))
		}
		a.eventsAt(twoStatuses, 10, 20)
		a.commits("remove", nil, 15)
		a.corrections(10, withPromise(5))
	}},
	{name: "terminal skew", records: plainTimes, skew: 10 * time.Minute},
	{name: "terminal skew and corrections", skew: 10 * time.Minute, records: func(a *alphabet) {
		a.eventsAt(threeStatuses, 0, 15, 20, nextDay)
		a.commits("remove", twoStatuses, 10)
		a.softDeletes(oneStatus, 5)
		a.corrections(10)
	}},
	// The sequences agree with the times. The scenarios of unbounded_test.go also have times that contradict them.
	{name: "order by sequence", orderBy: counting.BySequence, records: func(a *alphabet) {
		a.updates(fourStatuses, 0, 2)
		a.updates(twoStatuses, 10, 0)
		a.commits("remove", threeStatuses, 10, 20)
		a.updates(threeStatuses, nextDay, 0)
		a.corrections(15, withSequence(12))
	}},
}

func plainTimes(a *alphabet) {
	a.eventsAt(fourStatuses, 0, 10, 20, nextDay, nextDay+10)
	a.events(twoStatuses, 5, withRegion("north"))
	a.events(twoStatuses, 15, withRegion("south"))
}

func deletesWith(deleted string) func(a *alphabet) {
	return func(a *alphabet) {
		a.commits(deleted, fourStatuses, 0, 10, 20)
		a.updates(oneStatus, 10, 0) // before the delete of the same commit
		a.eventsAt(twoStatuses, 10, 15, nextDay)
	}
}

package processors

import (
	"slices"

	"github.com/lovoo/goka"

	"deliverystat/codecs"
	"deliverystat/model"
)

// countPerStatusGraph returns the group graph of the second Goka processor, which adds up the counts
// of all partitions of latest-delivery. For each scope (all deliveries, or one region, for example),
// its table has these rows:
//
//	c/PARTITION/SCOPE   the contribution of one partition
//	t/SCOPE             the total
//
// In production, [contributions] calls the callbacks inside a Kafka transaction, loopbacks included;
// countperstatus_test.go runs them on a stock goka.Processor.
func countPerStatusGraph(t *model.Topics, tallies, counts goka.Codec) *goka.GroupGraph {
	return goka.DefineGroup(goka.Group(t.CountsGroup),
		goka.Input(goka.Stream(t.Tallies), tallies, onTally),
		goka.Loop(counts, onLoopback),
		goka.Persist(counts),
	)
}

// onTally rekeys a tally, which has the absolute counts of one partition in the scopes that changed.
func onTally(ctx goka.Context, msg any) {
	tally := msg.(*model.Tally)
	for _, sc := range tally.Scopes {
		ctx.Loopback(codecs.ContributionKey(tally.Partition, sc.Scope), normalCounts(sc.Counts))
	}
}

// onLoopback dispatches by key, because Goka allows one loopback callback per group.
func onLoopback(ctx goka.Context, msg any) {
	counts := msg.([]model.StatusCount)
	if _, scope, isTotal, _ := codecs.ParseCountsKey(ctx.Key()); isTotal {
		addToTotal(ctx, scope, counts)
	} else {
		replaceContribution(ctx, scope, counts)
	}
}

// replaceContribution replaces the counts of one partition in one scope, and retracts the previous
// ones from the total. So a tally that is read twice changes nothing.
func replaceContribution(ctx goka.Context, scope string, counts []model.StatusCount) {
	previous, _ := ctx.Value().([]model.StatusCount)
	if slices.Equal(previous, counts) {
		return
	}
	if len(counts) == 0 {
		ctx.Delete() // tombstone
	} else {
		ctx.SetValue(counts)
	}
	ctx.Loopback(codecs.TotalKey(scope), addCounts(counts, previous, -1)) // retraction: new − previous
}

// addToTotal adds a difference to the total of a scope.
func addToTotal(ctx goka.Context, scope string, difference []model.StatusCount) {
	total, _ := ctx.Value().([]model.StatusCount)
	total = addCounts(total, difference, +1)
	if len(total) == 0 && scope != model.AllScope { // readers need the total of all deliveries even if it is 0
		ctx.Delete() // tombstone
	} else {
		ctx.SetValue(total)
	}
}

//go:build controls

package controls

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// control is one rule that is broken.
type control struct {
	name  string
	edits []edit
	// caughtBy is the cheapest test that must fail, and says is what it must say.
	// The test is in the package of the first edit, or in one that [control.testedIn] lists.
	caughtBy, says string
}

// edit replaces text that stands in a file once.
type edit struct{ file, right, wrong string }

const (
	runtime = "kafka/exactlyonce/"
	stores  = "kafka/tablestore/"
	counts  = "processors/"
	rules   = "counting/"
	writer  = "notify/notifier/"
	awaited = "health/warnings/completeness.go"
)

// The three rules of the design, each broken where it is decided.
var (
	recordOrderDecides = []edit{{rules + "order.go", "case order > 0:", "case order != 0:"}}
	noTombstone        = []edit{{
		counts + "latestdelivery.go", "\t\tl.tally.add(d, -1) // retraction\n\t\tctx.Delete()       // tombstone\n",
		"\t\td.Due = 1<<63 - 1\n\t\tctx.SetValue(d)\n",
	}}
	noRetraction      = []edit{{counts + "latestdelivery.go", "\t\tl.tally.add(old, -1) // retraction\n", ""}}
	noTallyRetraction = []edit{{counts + "countperstatus.go", "addCounts(counts, previous, -1)", "counts"}}
)

// The rules of the endings.
var (
	noEnding = []edit{{counts + "endings.go", "\tcase !e.needsEnding:\n", "\tcase true:\n"}}
	noLookup = []edit{{rules + "ending.go", "return at.Watermark != model.None && (", "return false && ("}}
)

const (
	unbounded = "TestCountsEqualThoseOfTheUnboundedModel"
	promises  = "TestPromisesSilenceAndStaysEqualThoseOfTheUnboundedModel"
)

var controls = []control{
	{
		"a change is ordered by its own time",
		[]edit{{rules + "reports.go", "\tif len(h.reports) == 0 {\n", "\tif true {\n"}},
		"TestTheLogOrTheReportOrdersAndTheTruestTimeDates", "Not equal",
	},
	{
		"a row shows another correction instead of the removal that wins",
		[]edit{{rules + "corrections.go", "c.Status == latest.Status && c.Hash != latest.Hash", "false"}},
		"TestDeletesAndCorrectionsHaveTheRightResultInEveryOrder/a_removed_delivery_is_soft-deleted", `"PICKED_UP"`,
	},
	{
		"a history merges a correction with the real event of its time and status",
		[]edit{{rules + "corrections.go", " && h.correctionOf(a) == h.correctionOf(b)", ""}},
		"TestEveryOrderOfArrival/corrections_of_events", "depends on the order of arrival",
	},
	{
		"a keep-alive ends a soft delete",
		[]edit{{rules + "deletes.go", "case !isRepeat(&c.Correction):", "case c.Recorded():"}},
		"TestDeletesAndCorrectionsHaveTheRightResultInEveryOrder/a_keep-alive_and_a_soft_delete", `"PICKED_UP"`,
	},
	{
		"a tombstone wins over the insert that follows it",
		[]edit{{rules + "history.go", "\t\th.dropUndatedDeletes(e)\n", ""}},
		"TestADeleteWhoseKeyIsTheIDReachesTheTable", "Not equal",
	},
	{
		"any later event ends a soft delete",
		[]edit{{rules + "yielding.go", "c.Marked() && restoredAt <= c.OccurredAt", "restoredAt < 0"}},
		"TestAMarkRemovesItsDeliveryInAnyOrder", "without",
	},
	{
		"a delete without the setting deleted stays silent",
		[]edit{{counts + "recovery.go", "Table: d.partition, IgnoresDeletes: ignoresDeletes,", `Table: d.partition, IgnoresDeletes: map[string]bool{"": true},`}},
		"TestADeleteWithoutTheSettingWarnsWhileItsDeliveryIsLive", "delete_ignored",
	},
	{
		"settings change without the agreement of all owners",
		[]edit{{counts + "rollout.go", "p.Proposed != a.hash || ", ""}},
		"TestSettingsChangeOnceAllOwnersHaveThem", `"2 1m0s"`,
	},
	{
		"settings change before the deferred tombstones",
		[]edit{{counts + "deliverystate.go", "Deferred:    d.settingsState.Deferred,", ""}},
		"TestSettingsChangeAfterTheDeferredTombstones", `"2 1m0s"`,
	},
	{
		"a longer abandon-after revives deliveries",
		[]edit{{rules + "expiry.go", "if row.Summarized.Status == s.Lifecycle.Abandoned() {", "if false {"}},
		"TestAbandonedDeliveriesStaySoUnderALongerPeriod", `"silent":"ASSIGNED"`,
	},
	{
		"a replacement only adds",
		[]edit{{rules + "replace.go", "h.retract(r.Retract)", "h.retract(nil)"}},
		"TestAReplacement", "the status after the replacement",
	},
	{
		"a delivery that a replacement deletes stays in the counts",
		[]edit{{counts + "replacement.go", "\t\t\tl.tally.add(old, -1) // retraction\n", ""}},
		"TestAReplacementChangesTheCountsInItsEpoch", `"live ASSIGNED":1`,
	},
	{
		"only the current delivery of an ID gets a summary",
		[]edit{{rules + "summaries.go", "z.after = z.appendEarlier(z.after, c.Next, nil, from)", "_ = z.after"}},
		"TestTheReportEqualsTheClosedDeliveriesOfTheUnboundedModel", "the report differs from the unbounded model",
	},
	{
		"a summary is replaced by one that has lost its values",
		[]edit{{rules + "summaries.go", "return is.Row.Partial() && (!hasItsOwnSummary", "return false && (!hasItsOwnSummary"}},
		"TestALateEventCompletesASummaryUnlessTheEndingIsReduced", "DELIVERED 0-0 O-1 Kim",
	},
	{
		"a delivery that a row forgets loses its summary",
		[]edit{{rules + "summaries.go", "if len(before) == 0 || c.Next == nil {", "if true {"}},
		"TestADeliveryThatARowForgetsKeepsItsSummary", "REOPENED",
	},
	{
		"an unlisted status splits a second attempt",
		[]edit{{rules + "reuse.go", "case startsAs(next.Status, e.OccurredAt):", "case starts:"}},
		"TestAnUnlistedStatusAfterAFailedAttempt", "Not equal",
	},
	{
		"an overruled scan replaces values",
		[]edit{{rules + "overruled.go", "!h.settings.Has(ProtectedValues)", "h.settings.Has(ProtectedValues)"}},
		"TestAnOverruledScanReplacesNoValue", "seoul Lee",
	},
	{
		"a rating reopens a delivered parcel",
		[]edit{{rules + "overruled.go", "case listed != nil && h.isOutcome(*listed):", "case listed != nil && !h.isOutcome(*listed):"}},
		"TestAnUnlistedStatusAfterAnOutcome", "ABANDONED",
	},
	{
		"a return loses its region with the previous delivery",
		[]edit{{rules + "inheritance.go", "if !h.inherits(delivery) {", "if len(delivery) > 0 {"}},
		"TestAReturnWithManyScansKeepsItsRegionAndTheEarlierSummary", "Not equal",
	},
	{
		"a row drops the sequences that order its events",
		[]edit{{rules + "transition.go", " && !s.keepsSequences()", ""}},
		"TestSequencesDecideTheClosing", "Not equal",
	},
	{"an eviction writes no ending", noEnding, unbounded, "counts differ from the unbounded model"},
	{"endings are not looked up", noLookup, unbounded, "counts differ from the unbounded model"},
	{
		"an ending lacks the attributes",
		[]edit{{rules + "ending.go", "h.kept(row.Corrections), allAttributes(row), ", `h.kept(row.Corrections), "", `}},
		"TestTheReportEqualsTheClosedDeliveriesOfTheUnboundedModel", "the report differs from the unbounded model",
	},
	{
		"a duplicate of a forgotten delivery joins the next one",
		[]edit{{rules + "transition.go", "return row != nil && row.ForgottenUntil != 0 &&", "return false &&"}},
		"TestADuplicateOfAForgottenDeliveryCancelsNoSummary", "Not equal",
	},
	{
		"a repeated terminal status closes a delivery again",
		[]edit{{rules + "expiry.go", "since := row.StatusSince()", "since := row.Latest.OccurredAt"}},
		unbounded, "counts differ from the unbounded model",
	},
	{
		"times decide the closing although sequences order the events",
		[]edit{{rules + "sequence.go", "if s.OrderBy != BySequence {", "if true {"}},
		unbounded, "counts differ from the unbounded model",
	},
	{
		"a stated closing time outlasts a reopening",
		[]edit{{rules + "expiry.go", "s.Lifecycle.StatedClosing(row, since)", "s.Lifecycle.StatedClosing(row, model.None)"}},
		"TestACorrectionStatesTheClosingTime", "until_the_next_one_closes",
	},
	{
		"a scheduled delivery is abandoned before its start",
		[]edit{{rules + "expiry.go", "s.AbandonsAt(ActiveAt(row))", "s.AbandonsAt(MaxEventTime(row))"}},
		"TestAScheduledDeliveryIsAbandonedOnlyAfterItsStart", "Should be false",
	},
	{
		"promises are kept in their order of arrival",
		[]edit{{rules + "schedule.go", "schedule[at-1], added) > 0", "schedule[at-1], added) > 1"}},
		promises, "FirstPromisedBy",
	},
	{
		"stays are not marked when a dropped repeat starts one",
		[]edit{{rules + "history.go", "e.OccurredAt <= h.thinned &&", "false &&"}},
		"TestStaysBeyondTheLimitAreRightOrPartial", "Not equal",
	},
	{
		"an ending of another generation is accepted",
		[]edit{{rules + "ending.go", "if err == nil && itsGeneration == generation {", "if _ = itsGeneration; err == nil {"}},
		"TestARebuiltTableIgnoresTheEndingsOfTheFormerOne", `actual  : map[string]string{"B":"CREATED"}`,
	},
	{
		"a scan after a final status starts a new delivery, in the reference model too",
		[]edit{
			{rules + "reuse.go", "return !l.Final(outcome)", "return true"},
			{rules + "referencemodel/delivery.go", "r.final(outcome) || ", ""},
		},
		"TestReusedIDsGiveTheDeliveriesThatTheyWereBuiltFrom", "differs from the delivery that was built|has neither a row nor an ending",
	},
	{"arrival order decides the status", recordOrderDecides, "TestEventTimeDecidesTheStatus", `actual  : "CREATED"`},
	{"a completed delivery gets no tombstone", noTombstone, "TestACompletedDeliveryEndsInATombstone", `expected: []string{"D-1 tombstone", "D-2 row"}`},
	{"the old status is not retracted", noRetraction, "TestAStatusChangeRetractsTheOldStatus", `actual  : processors.counts{"CREATED":2, "PICKED_UP":1}`},
	{"the previous tally is not retracted", noTallyRetraction, "TestANewTallyRetractsThePreviousOne", `actual  : processors.counts{"ASSIGNED":1, "CREATED":8}`},
	{
		"the local store is written before the commit",
		[]edit{{runtime + "session.go", `
	start := time.Now()
	meta := `, `
	start := time.Now()
	for range 2 { // the second time what came the first time goes to the disk
		for _, p := range t.epochs {
			_ = p.partition.table.Put(s, p.rows, p.partition.table.Offset())
		}
		time.Sleep(100 * time.Millisecond)
	}
	meta := `}},
		"TestOnFakeBroker/killed_at_each_point_of_an_epoch/before-commit/same", "up to offset",
	},
	{
		"a transaction has no group metadata",
		[]edit{{
			"kafka/txn/producer.go",
			"GenerationID: meta.GenerationID, MemberID: meta.MemberID, GroupInstanceID: meta.GroupInstanceID", "GenerationID: -1",
		}},
		"TestOnFakeBroker/a_zombie_that_has_written_nothing_yet_is_fenced/with_events", "goes back",
	},
	{
		"a transaction has no offset of a partition that was idle",
		[]edit{{runtime + "epoch.go", `
		p := &t.epochs[i]
		for _, at := range`, `
		p := &t.epochs[i]
		if p.events == 0 {
			continue
		}
		for _, at := range`}},
		"TestOnFakeBroker/a_zombie_that_has_written_nothing_yet_is_fenced/with_an_assignment", "goes back",
	},
	{
		"tallies are what changed, and are added up",
		[]edit{
			{counts + "tally.go", "\n\tchanged bool\n", "\n\tchanged bool\n\tsent    []model.StatusCount\n"},
			{counts + "tally.go", "\n\treturn counts\n}\n\n// SplitTally", `
	now := normalCounts(counts.Counts)
	counts.Counts, sc.sent = addCounts(now, sc.sent, -1), now
	return counts
}

// SplitTally`},
			{counts + "countperstatus.go", "\tif slices.Equal(previous, counts) {", "\tif counts = addCounts(previous, counts, +1); slices.Equal(previous, counts) {"},
			// Or a full tally that equals the rows would not reach the callback.
			{counts + "countrows.go", "if counts != r.names.Pack(normalCounts(sc.Counts)) {", "if true {"},
		},
		"TestLostRetraction/after_the_commit", "expected: map[string]int64{\"live PICKED_UP\":1}",
	},
	{
		"a partition is owned before its table is recovered",
		[]edit{{runtime + "ownedtable.go", "&changelog, from, end, a.readers", "&changelog, from, from, a.readers"}},
		"TestOnFakeBroker/killed_at_each_point_of_an_epoch/stored/empty", "goes back",
	},
	{
		"a state outlives a rebalance though another has written its table",
		[]edit{{runtime + "former.go", "if former.at != op.versions() {", "if false {"}},
		"TestOnFakeBroker/a_state_outlives_a_rebalance_unless_its_table_changes/written_by_another", "states inherited and rebuilt",
	},
	{
		"a local store is trusted whatever is in it",
		[]edit{{stores + "store.go", "why = o.usable(at)", "why = nil"}},
		"TestStoreIsWipedWhenItCannotBeUsed", "expected: -1",
	},
	{
		"offsets are fetched while a transaction still holds them",
		[]edit{
			{runtime + "session.go", "request.RequireStable = true", "request.RequireStable = false"},
			{runtime + "config.go", "\ts.Consumer.Group.InstanceId = c.Instance\n", "\ts.Consumer.Group.InstanceId = c.Instance\n\ts.Consumer.IsolationLevel = sarama.ReadUncommitted\n"},
		},
		"TestMarkersComeLate/of_the_offsets", "goes back",
	},
	{
		"a recovery ends before every transaction below its end is decided",
		[]edit{{runtime + "ownedtable.go", "end, err := changelog.VisibleEnd(ctx, from, newest)", "changelog.AwaitOpen = false\n\tend, err := changelog.VisibleEnd(ctx, from, newest)"}},
		"TestMarkersComeLate/of_the_rows", "goes back|expected: map[string]int{", // the second if the sums of the table are too low
	},
	{
		"an empty fetch passes an offset",
		[]edit{{"kafka/emptyfetch.go", "\t\t\temptyUpTo = end\n", "\t\t\tif !repeated {\n\t\t\t\treturn fetchResult{block, pos + 1, wait}, nil\n\t\t\t}\n"}},
		"TestAnEmptyFetchIsRepeated/no_batch", `expected: []string{"0", "1", "2"}`,
	},
	{
		"each notification writer has its own transactional ID",
		[]edit{{writer + "log.go", `topics.Notifications+"/writer"`, `topics.Notifications+"/"+client.ClientID`}},
		"TestAZombieCannotRepeatANotification", `actual  : []string{"D-2 raised"}`,
	},
	{
		"a new notification writer does not wait until it has caught up",
		[]edit{{writer + "writer.go", "caughtUp := false", "caughtUp := true"}},
		"TestANewWriterThatIsBehindUndoesNothing", `expected: "notifications are paused`,
	},
	{
		"the notification clock ignores the newest event time of sources",
		[]edit{{awaited, "c.Until = earlier(c.Until, until)", ""}},
		"TestWhichFeedsHoldTheClockBack", "Max difference between",
	},
	{
		"the notification clock follows an event before the other partitions are processed",
		[]edit{{"notify/clock.go", " && !c.observed[0].countsAt.After(s.readUntil)", ""}},
		"TestAReplayCountsOnlyOnceAllOfItHasBeenProcessed", "slow partition stuck raised",
	},
	{
		"a notification after a gap is safe",
		[]edit{{"notify/doubts.go", "if hasLaterEvent || ", "if true || hasLaterEvent || "}},
		"TestOnlyADeliveryWhoseLastEventIsBeforeAGapIsNotSafe", "before stuck raised time_in_status unsafe",
	},
	{
		"notifications are raised from rows that await reread",
		[]edit{{"notify/pause.go", "wanted = append(wanted, Pause{Cause: ProfileChanged})", ""}},
		"TestNothingIsRaisedBetweenAChangedProfileAndItsReread", "in rejected events stuck raised",
	},
	{
		"the summary of an evicted row commits without its tombstone",
		[]edit{{counts + "partition.go", "\treturn p.writeTombstone(evicted)\n", "\tif !evicted.needsEnding {\n\t\treturn nil\n\t}\n\treturn p.writeTombstone(evicted)\n"}},
		"TestACrashRepeatsNoSummaryOfAnEvictedDelivery", "a recovery repeats the summary",
	},
	{
		"a forwarded event is read before its copy is counted",
		[]edit{{"views/freshnessforwarded.go", "proved.Next[i] = min(p.Next[i], consumed)", ""}},
		"TestAForwardedEventIsUnreadUntilItsCopyIsCounted", "no probe has seen the copy",
	},
	{
		"a first start forgets a delivery before its copy is counted",
		[]edit{{rules + "ending.go", "if at.Backlog.Covers(streamTime) {", "if false {"}},
		"TestAFirstStartOnAForwardedBacklogForgetsNothingForTheAllowedLateness", "Should be empty",
	},
	{
		"a quoted key is counted in its own partition",
		[]edit{{counts + "plainkeys.go", "\tif !plainKeys {\n", "\tif true {\n"}},
		"TestWithPlainKeysAQuotedKeyIsNeverCountedInPlace", "Not equal",
	},
}

// auditFinding is what the chaos suite says if a replica's own audit finds wrong counts.
const auditFinding = "more than were counted"

// silences make or hide a wrong result in the binary. The chaos suite must notice each.
var silences = []control{
	{"endings are not looked up", noLookup, "TestAMixedSchedule", "counts of replica"},
	{"the old status is not retracted", noRetraction, "TestAMixedSchedule", auditFinding},
	{
		"incidents are not sent with the counts",
		[]edit{{"views/countsfold.go", "c.Incidents = append(c.Incidents, p.Incidents...)", ""}},
		"TestAResponseIsCorrectOrSaysWhyNot/second_partitioner_on_a_named_input", "is wrong and looks healthy",
	},
	{
		"the balance is not in the response",
		[]edit{{"health/ledger/summary.go", "c.Rejected, outstanding = append(c.Rejected, total), outstanding[n:]", "outstanding = outstanding[n:]"}},
		"TestAResponseIsCorrectOrSaysWhyNot/a_release_without_time_zones", "neither counted nor ignored",
	},
	{
		"a restore does not count its rows",
		[]edit{{counts + "recovery.go", "checkpointRow.Rows > d.rowCount()", "false"}},
		"TestAResponseIsCorrectOrSaysWhyNot/the_table_loses_its_first_rows", "is wrong and looks healthy",
	},
	{
		"freshness ends at the input",
		[]edit{{"api/asof.go", "if a.options.Sources == nil {", "if true {"}},
		"TestAResponseIsCorrectOrSaysWhyNot/source_offsets_reset", "is wrong and looks healthy",
	},
}

// The controls must follow the source. They are all in different places, so that
// one build tells.
func TestControlsFollowTheSource(t *testing.T) {
	for _, c := range controls {
		c.testedIn(t)
	}
	var all []edit
	for _, c := range slices.Concat(controls, silences) {
		for _, e := range c.edits {
			if !slices.Contains(all, e) {
				all = append(all, e)
			}
		}
	}
	require.NoError(t, build(t.Context(), t.TempDir(), all, "build", "./processors/...", "./"+writer))
}

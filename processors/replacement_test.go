package processors_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors"
)

// replacing returns a replacement for delivery a that arrives at second 60. It retracts the times, in seconds.
func replacing(times []float64, add ...fakeRecord) fakeRecord {
	codec, r := replacement.NewCodec(model.BuiltinLifecycle()), &replacement.Record{Replacement: counting.Replacement{DeliveryID: "a"}}
	for _, at := range times {
		r.Retract = append(r.Retract, sec(at))
	}
	for _, record := range add {
		e, err := codec.DecodeEvent(record.value)
		if err != nil {
			panic(err)
		}
		r.Add, r.Origins = append(r.Add, e), append(r.Origins, "")
	}
	return fakeRecord{key: "a", value: codec.Encode(r)[0]}.arriving(60)
}

// The live delivery has no summary, so the retraction is for the earlier one.
func TestAReplacementThatDropsAReusedIDRetractsItsSummary(t *testing.T) {
	f := run(t, daySettings(), wire("a", "DELIVERED", 1), wire("a", "CREATED", 3*day), replacing([]float64{1, 3 * day}).arriving(3*day))

	require.Empty(t, f.statuses())
	require.Equal(t, []string{"DELIVERED", "REOPENED"}, f.outcomesOfA())
}

// A consumer finds the summary that a retraction cancels by its opened_at.
func TestAReplacementRetractsTheSummaryOfEachDeliveryThatItDrops(t *testing.T) {
	summary := func(outcome string, opened float64) string { return outcome + " " + stamp(opened) }
	first, second := summary("DELIVERED", 1), summary("RETURNED", 3*day)
	for name, c := range map[string]struct {
		retracted []float64
		want      []string
	}{
		"both":       {[]float64{1, 3 * day}, []string{first, second, summary("REOPENED", 1), summary("REOPENED", 3*day)}},
		"the first":  {[]float64{1}, []string{first, second, summary("REOPENED", 1), second}},
		"the second": {[]float64{3 * day}, []string{first, second, summary("REOPENED", 3*day)}},
	} {
		t.Run(name, func(t *testing.T) {
			replacement := replacing(c.retracted).arriving(3 * day)

			f := run(t, daySettings(), wire("a", "DELIVERED", 1), wire("a", "RETURNED", 3*day), replacement, replacement)

			var got []string
			for _, value := range f.summaries()["a"] {
				got = append(got, outcomeOf(t, value)+" "+gjson.Get(value, "opened_at").Str)
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestAReplacementRetractsADroppedDeliveryWhileItAddsToTheNext(t *testing.T) {
	f := run(t, daySettings(), wire("a", "DELIVERED", 1), wire("a", "CREATED", 3*day),
		replacing([]float64{1}, wire("a", "ASSIGNED", 3*day+5)).arriving(3*day+5))

	require.Equal(t, []string{"DELIVERED", "REOPENED"}, f.outcomesOfA())
	require.Equal(t, stamp(1), gjson.Get(f.summaries()["a"][1], "opened_at").Str)
}

// The retraction of the first summary also cancels the others, so they are sent again.
func TestAReplacementCancelsNoSummaryOfAnEarlierDeliveryThatRemains(t *testing.T) {
	f := run(t, daySettings(), wire("a", "DELIVERED", 1), wire("a", "RETURNED", 3*day), wire("a", "DELIVERED", 6*day),
		replacing([]float64{1}).arriving(6*day))

	require.Equal(t, []string{"RETURNED 72-72", "DELIVERED 144-144"}, f.reportOfA())
}

func TestAReplacementThatDropsAnIDRetractsThreeDeliveries(t *testing.T) {
	f := run(t, daySettings(), wire("a", "DELIVERED", 1), wire("a", "RETURNED", 3*day), wire("a", "DELIVERED", 6*day),
		replacing([]float64{1, 3 * day, 6 * day}).arriving(6*day))

	require.Equal(t, []string{"DELIVERED", "RETURNED", "DELIVERED", "REOPENED", "REOPENED", "REOPENED"}, f.outcomesOfA())
}

func TestAReplacement(t *testing.T) {
	// Delivery b moves stream time to second 50, so what closed before second 45 is evicted.
	closedByHand := fakeRecord{key: "a", value: []byte(`{"deliverystat_correction":{"kind":"close","by":"desk","reason":"lost","as_of":"` +
		counting.FormatTime(sec(49)) + `"},"delivery_id":"a","status":"FAILED","occurred_at":"` + counting.FormatTime(sec(49)) + `"}`)}.arriving(49)
	for name, c := range map[string]struct {
		counted     []fakeRecord
		replacement fakeRecord
		status      string // "" if there is no row
		region      string
		outcomes    []string
		hasEnding   bool
	}{
		"moves a delivery to another region": {
			counted:     []fakeRecord{wire("a", "CREATED", 1, "region", "north")},
			replacement: replacing([]float64{1}, wire("a", "CREATED", 1, "region", "south")),
			status:      "CREATED", region: "south",
		},
		"keeps the events that it does not name": {
			counted:     []fakeRecord{wire("a", "CREATED", 1, "region", "north"), wire("a", "ASSIGNED", 2), wire("a", "PICKED_UP", 3)},
			replacement: replacing([]float64{3}),
			status:      "ASSIGNED", region: "north",
		},
		"keeps a correction": {
			counted:     []fakeRecord{wire("a", "CREATED", 49, "region", "north"), closedByHand},
			replacement: replacing([]float64{49}, wire("a", "CREATED", 40, "region", "south")),
			status:      "FAILED", region: "south", outcomes: []string{"FAILED", "FAILED"},
		},
		"deletes a live delivery": {
			counted:     []fakeRecord{wire("a", "CREATED", 1)},
			replacement: replacing([]float64{1}),
		},
		"deletes a closed delivery, and retracts its summary": {
			counted:     []fakeRecord{wire("a", "DELIVERED", 48)},
			replacement: replacing([]float64{48}),
			outcomes:    []string{"DELIVERED", "REOPENED"},
		},
		"deletes an ending, and retracts its summary": {
			counted:     []fakeRecord{wire("a", "DELIVERED", 1)},
			replacement: replacing([]float64{1}),
			outcomes:    []string{"DELIVERED", "REOPENED"},
		},
		"makes an evicted delivery live": {
			counted:     []fakeRecord{wire("a", "CREATED", 1, "region", "north"), wire("a", "DELIVERED", 2)},
			replacement: replacing([]float64{2}, wire("a", "DELIVERING", 2)),
			status:      "DELIVERING", region: "north", outcomes: []string{"DELIVERED", "REOPENED"},
		},
		"gives an evicted delivery another outcome": {
			counted:     []fakeRecord{wire("a", "DELIVERED", 1)},
			replacement: replacing([]float64{1}, wire("a", "RETURNED", 1)),
			outcomes:    []string{"DELIVERED", "RETURNED"}, hasEnding: true,
		},
		"leaves an ending that is right": {
			counted:     []fakeRecord{wire("a", "CREATED", 1), wire("a", "DELIVERED", 2)},
			replacement: replacing([]float64{1, 2}, wire("a", "CREATED", 1), wire("a", "DELIVERED", 2)),
			outcomes:    []string{"DELIVERED"}, hasEnding: true,
		},
		"leaves the summary of an earlier delivery of the ID": {
			counted:     []fakeRecord{wire("a", "DELIVERED", 1), wire("a", "CREATED", 40, "region", "north")},
			replacement: replacing([]float64{40}, wire("a", "CREATED", 40, "region", "south")),
			status:      "CREATED", region: "south", outcomes: []string{"DELIVERED"},
		},
		"adds a reopened delivery that was unknown": {
			replacement: replacing(nil, wire("a", "DELIVERED", 46), wire("a", "RETURNING", 47)),
			status:      "RETURNING",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := run(t, rememberingSettings(), slices.Concat(c.counted, []fakeRecord{wire("b", "CREATED", 50)})...)
			f.corrupt = true

			f.produce(c.replacement, c.replacement)
			f.step(1) // no later epoch may be needed
			f.crash()
			f.drain()

			require.Equal(t, c.status, f.statuses()["a"], "the status after the replacement")
			require.Equal(t, c.region, f.deliveries()["a"].Dimensions[model.Region], "the region after the replacement")
			require.Equal(t, c.outcomes, f.outcomesOfA())
			require.Equal(t, c.hasEnding, f.endings()["a"] != nil)
			require.Empty(t, f.reasons())
		})
	}
}

func TestAReplacementChangesTheCountsInItsEpoch(t *testing.T) {
	f := run(t, rememberingSettings(), wire("a", "CREATED", 1), wire("b", "CREATED", 50))

	f.produce(replacing([]float64{1}, wire("a", "ASSIGNED", 1)))
	f.drain()
	f.check(map[string]string{"a": "ASSIGNED", "b": "CREATED"}, map[string]int64{"live ASSIGNED": 1, "live CREATED": 1})

	f.produce(replacing([]float64{1}))
	f.drain()
	f.check(map[string]string{"b": "CREATED"}, map[string]int64{"live CREATED": 1})
}

func TestAnUnusableReplacementIsRejectedWhole(t *testing.T) {
	truncated := replacing([]float64{1})
	truncated.value = truncated.value[:len(truncated.value)-1]
	for reason, record := range map[model.Reason]fakeRecord{
		model.Future:     replacing([]float64{1}, wire("a", "ASSIGNED", 1), wire("a", "PICKED_UP", 35*day)),
		model.Unreadable: truncated,
	} {
		f := run(t, rememberingSettings(), wire("a", "CREATED", 1), record)

		require.Equal(t, []model.Reason{reason}, f.reasons())
		require.Equal(t, map[string]string{"a": "CREATED"}, f.statuses())
		require.Equal(t, sec(1), f.checkpointRow().StreamTime)
		require.Len(t, f.checkpointRow().Rejected, 1, "responses count it")
	}
}

func TestASourcePassesReplacementsOn(t *testing.T) {
	record := replacing([]float64{1})
	record.key = `"a"`
	s := newSource(t, wire("a", "CREATED", 1), record)

	s.assign()
	s.drain()

	require.Len(t, s.events(), 2)
	require.Equal(t, []any{"a", record.value}, []any{s.events()[1].Key, s.events()[1].Value})
}

// changedProfiles returns the topics about which a partition asks for reread.
func (f *firstStage) changedProfiles() (topics []string) {
	for _, in := range f.checkpointRow().Incidents {
		if in.Cause == "profile_changed" {
			topics = append(topics, in.Source)
		}
	}
	return topics
}

// repairOf returns the report with which a run that begins now would end.
func (f *firstStage) repairOf() fakeRecord {
	in := f.checkpointRow().Incidents[0]
	return report(&model.Report{Repairs: []model.Repair{{Cause: in.Cause, Source: in.Source, From: in.From, To: in.To, FirstLeft: in.To}}})
}

func TestAChangedProfileOfASourceIsRecordedUntilReread(t *testing.T) {
	p := newDeployment(t, 1, 1)
	f := p.inputs[0]
	restartWith := func(event string) {
		p.useProfile(event)
		f.cfg.SourceDecoders = map[string]*input.Decoder{"orders": p.sources[0].cfg.Decoder}
		p.restart()
	}
	restartWith("{region: first}")
	restartWith("{region: depot}")
	require.Empty(t, f.changedProfiles(), "nothing was read yet")
	p.count(wire("a", "CREATED", 1))
	f.cfg.SourceDecoders["parcels"] = p.sources[0].cfg.Decoder
	p.restart()
	require.Empty(t, f.changedProfiles(), "a source was added")

	restartWith("{region: to}")
	require.Equal(t, []string{"orders"}, f.changedProfiles())
	outdated := f.repairOf()
	restartWith("{region: depot}")
	require.Equal(t, []string{"orders"}, f.changedProfiles(), "after a rollback")

	f.produce(outdated)
	p.run()
	require.Equal(t, []string{"orders"}, f.changedProfiles(), "the run began before the rollback")
	f.produce(f.repairOf())
	p.restart()
	require.Empty(t, f.changedProfiles())

	f.cfg.SourceDecoders = nil
	p.restart()
	restartWith("{region: to}")
	require.Equal(t, []string{"orders"}, f.changedProfiles(), "the source was removed meanwhile")
}

func TestEventsThatAnotherProfileHasReadAreRecorded(t *testing.T) {
	stale := replacing(nil)
	stale.more = []*kafka.Header{{Key: []byte(replacement.Header), Value: []byte("orders=00000000")}}
	for name, send := range map[string]func(*deployment){
		"by a replica whose rollout is abandoned": func(p *deployment) {
			p.useProfile("{region: to}")
			p.count(wire("b", "CREATED", 2))
		},
		"by a reread that has outlasted its profile": func(p *deployment) { p.inputs[0].produce(stale) },
	} {
		t.Run(name, func(t *testing.T) {
			p := newDeployment(t, 1, 1)
			p.inputs[0].cfg.SourceDecoders = map[string]*input.Decoder{"orders": p.sources[0].cfg.Decoder}
			p.restart()
			p.count(wire("a", "CREATED", 1))
			require.Empty(t, p.inputs[0].changedProfiles())

			send(p)
			p.run()

			require.Equal(t, []string{"orders"}, p.inputs[0].changedProfiles())
		})
	}
}

func TestAnUpgradeFromAReleaseThatRecordsNoReadingsRaisesNothing(t *testing.T) {
	f := run(t, rememberingSettings(), wire("a", "CREATED", 1))
	released := f.checkpointRow()
	released.Described = nil
	f.table[model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, released)

	f.cfg.SourceDecoders = map[string]*input.Decoder{"orders": f.cfg.Decoder}
	f.crash()
	f.drain()

	require.Empty(t, f.changedProfiles())
	require.Len(t, replacement.RecordedIn(f.checkpointRow()), 2)
}

func TestAProcessorIsNotSettledBeforeTheCountsHaveItsChangedProfile(t *testing.T) {
	p := newDeployment(t, 1, 1)
	f := p.inputs[0]
	f.cfg.SourceDecoders = map[string]*input.Decoder{"orders": p.sources[0].cfg.Decoder}
	f.cfg.Rollout, _ = processors.NewRollout(nil)
	p.restart()
	p.count(wire("a", "CREATED", 1))
	p.useProfile("{region: to}")
	settled := func() bool {
		row, err := stored.ReadCountsCheckpointRow(p.second.table[model.CheckpointRowKey])
		require.NoError(t, err)
		return f.cfg.Rollout.Settled(row.Partitions, []int32{0})
	}
	require.True(t, settled())

	f.cfg.SourceDecoders["orders"] = p.sources[0].cfg.Decoder
	f.crash()
	require.False(t, settled())
	p.run()
	require.True(t, settled())
	f.produce(f.repairOf())
	p.run()
	require.True(t, settled())
}

package processors_test

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/health/feed"
	"deliverystat/health/ledger"
	"deliverystat/health/warnings"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// The commands need Kafka and the wall clock, so these functions publish what they would. The tests of each command run it.

// requireAdvice requires a warning that prints a command.
func (p *monthDeployment) requireAdvice(warningType, command string) {
	p.t.Helper()
	active := warnings.Of(p.health())
	i := slices.IndexFunc(active, func(w model.Warning) bool { return w.Type == warningType })
	require.GreaterOrEqual(p.t, i, 0, "no %s at %s, only %v", warningType, p.now, active)
	require.Contains(p.t, active[i].Detail, command)
}

// publishReplacements is the first half of reread. It replaces the deliveries of which the former profile has rejected events.
func (p *monthDeployment) publishReplacements(name string, wasRejected func(fakeRecord) bool) {
	src := p.source(name)
	all, differing := map[string]*replacement.Record{}, map[string]bool{}
	for _, record := range src.input.records {
		var decoded input.Decoded
		src.cfg.Decoder.Decode(record.decodable(), &decoded)
		require.Equal(p.t, input.IsEvent, decoded.Outcome, decoded.Detail)
		r := all[record.key]
		if r == nil {
			r = &replacement.Record{Replacement: counting.Replacement{DeliveryID: record.key}}
			all[record.key] = r
		}
		at := decoded.Event.OccurredAt
		i, duplicate := slices.BinarySearch(r.Retract, at)
		if !duplicate {
			r.Retract, r.Add, r.Origins = slices.Insert(r.Retract, i, at), slices.Insert(r.Add, i, decoded.Event), append(r.Origins, "")
		}
		if wasRejected(record) {
			differing[record.key] = true
		}
	}
	require.NotEmpty(p.t, differing)
	codec := replacement.NewCodec(p.settings.Lifecycle)
	for _, id := range slices.Sorted(maps.Keys(differing)) {
		for _, value := range codec.Encode(all[id]) {
			p.inputOf(id).produce(fakeRecord{key: id, value: value, timestamp: p.now, more: []*kafka.Header{p.readingHeader()}})
		}
	}
}

func (p *monthDeployment) readingHeader() *kafka.Header {
	cfg := &p.inputs[0].cfg
	return &kafka.Header{Key: []byte(replacement.Header), Value: []byte(replacement.ReadingsOf(cfg.Decoder, cfg.SourceDecoders).String())}
}

// publishReports is the second half of reread. It settles the rejected events, and ends profile_changed.
func (p *monthDeployment) publishReports(name string) {
	var slots feed.Slots
	for _, record := range p.source(name).input.records {
		slots.Add(record.timestamp.UnixMilli())
	}
	for _, f := range p.inputs {
		r := settlementOf(f.checkpointRow())
		if f.partition == 0 {
			r.Activity = slots.Activities(name)
		}
		key := records.HeaderReread
		for n := 0; p.inputOf(key) != f; n++ {
			key = fmt.Sprint(records.HeaderReread, "/", n)
		}
		record := report(r)
		record.key, record.timestamp = key, p.now
		f.produce(fakeRecord{key: key, timestamp: p.now, more: []*kafka.Header{p.readingHeader()}}, record)
	}
}

func settlementOf(row *model.CheckpointRow) *model.Report {
	r := &model.Report{}
	for _, series := range row.Rejected {
		all := ledger.Last(&series, series.Partition).Settlement(0)
		all.Settled[0].From = 0
		r.Series = append(r.Series, all)
	}
	for _, in := range row.Incidents {
		if in.Cause == warnings.CauseProfileChanged {
			r.Repairs = append(r.Repairs, model.Repair{Cause: in.Cause, Source: in.Source, Partition: in.Partition, From: in.From, To: in.To, FirstLeft: in.To})
		}
	}
	return r
}

// reconcile publishes a correction for each delivery of a source that is live in the table or the database, and differs.
func (p *monthDeployment) reconcile(name string, database []*trueDelivery) {
	for _, d := range database {
		step, exists := d.steps.At(p.now)
		row, live := p.table.live[d.id]
		agrees := live && row.Status == status(step.Status) || !live && step.Status == "DELIVERED"
		if d.source != name || !exists || agrees {
			continue
		}
		p.correct(d.id, d.fields("status", step))
	}
}

// correct publishes a correction with the fields of a native event.
func (p *monthDeployment) correct(id string, fields map[string]any) {
	correction := monthJSON(map[string]any{"kind": "reconcile", "by": "operator", "reason": "lost events", "as_of": p.now})
	// A correction is recognized by its first member.
	value := fmt.Appendf(nil, `{"deliverystat_correction":%s,%s`, correction, monthJSON(fields)[1:])
	p.inputOf(id).produce(fakeRecord{key: id, value: value, timestamp: p.now})
}

func (p *monthDeployment) acknowledge(warningType string) {
	p.acknowledged = append(p.acknowledged, warnings.IncidentsOf(p.health(), warningType)...)
}

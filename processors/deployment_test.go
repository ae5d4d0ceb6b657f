package processors_test

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors"
	"deliverystat/processors/monitor"
)

const day = 24 * hour

// deployment connects the partitions of the source "orders", those of the input, and count-per-status.
type deployment struct {
	t       failer
	now     time.Time
	sources []*source
	inputs  []*firstStage
	second  *secondStage
	lose    func(input int32) bool // drops what the sources have committed to a partition of the input
	passed  map[*fakeRuntime]int   // how many of its records were forwarded
}

func newDeployment(t failer, sourcePartitions, inputPartitions int32, changes ...func(*counting.Settings)) *deployment {
	p := &deployment{t: t, now: epochStart, second: newSecondStage(t, inputPartitions), passed: map[*fakeRuntime]int{}}
	settings, now := eternalSettings(), func() time.Time { return p.now }
	settings.AbandonAfter = 7 * 24 * time.Hour
	for _, change := range changes {
		change(settings)
	}
	for partition := range inputPartitions {
		f := newFirstStage(t, settings)
		f.partition, f.partitions, f.cfg.Now, f.cfg.SourcesHash = partition, inputPartitions, now, 1
		if sourcePartitions > 0 {
			f.cfg.Sources = []string{"orders"}
		}
		f.assign()
		f.drain()
		p.inputs = append(p.inputs, f)
	}
	for partition := range sourcePartitions {
		src := newSource(t)
		src.partition, src.partitions = partition, sourcePartitions
		src.cfg.Settings, src.cfg.Now, src.cfg.InputPartitions, src.cfg.SourcesHash = settings, now, inputPartitions, 1
		src.cfg.SourceCheckpoints = func(context.Context) (all monitor.SourceCheckpoints, _ error) {
			for _, f := range p.inputs {
				all = append(all, f.checkpointRow().Sources...)
			}
			return all, nil
		}
		processors.ShareChains(&src.cfg)
		src.assign()
		p.sources = append(p.sources, src)
	}
	p.second.cfg.Now, p.second.cfg.Settings = now, settings
	p.second.assign()
	p.run()
	return p
}

// write appends records to the partitions of the source in turn or, without one, to the input by
// key. Stream time advances to their timestamps.
func (p *deployment) write(records ...fakeRecord) {
	for i, r := range records {
		if r.timestamp.After(p.now) {
			p.now = r.timestamp
		}
		if len(p.sources) == 0 {
			p.inputOf(r.key).produce(r)
		} else {
			input := p.sources[i%len(p.sources)].input
			input.records = append(input.records, r)
		}
	}
}

// count writes records, and returns the counts that reflect them.
func (p *deployment) count(records ...fakeRecord) *model.Counts {
	p.write(records...)
	return p.run()
}

func (p *deployment) inputOf(key string) *firstStage {
	return p.inputs[kafka.Murmur2.Partition([]byte(key), int32(len(p.inputs)))]
}

// run lets every stage consume all that there is.
func (p *deployment) run() *model.Counts {
	for _, src := range p.sources {
		src.drain()
	}
	return p.forward()
}

// forward is run without the sources.
func (p *deployment) forward() *model.Counts {
	for _, src := range p.sources {
		for _, e := range p.fresh(src.fakeRuntime, "delivery-events") {
			if f := p.inputOf(e.Key); p.lose == nil || !p.lose(f.partition) {
				f.produce(p.recordOf(e))
			}
		}
	}
	for _, f := range p.inputs {
		f.drain()
		for _, e := range p.fresh(f.fakeRuntime, f.cfg.Topics.Tallies) {
			p.second.feedRaw(e.Key, e.Value)
		}
		p.second.drain()
	}
	return p.second.snapshot()
}

func (p *deployment) fresh(r *fakeRuntime, topic string) []emittedRecord {
	all := r.to(topic)
	from := p.passed[r]
	p.passed[r] = len(all)
	return all[from:]
}

func (p *deployment) recordOf(e emittedRecord) fakeRecord {
	r := fakeRecord{key: e.Key, value: e.Value, timestamp: p.now}
	for i := range e.All {
		r.more = append(r.more, &e.All[i])
	}
	return r
}

// restart replaces every state by one that is recovered from what was committed.
func (p *deployment) restart() *model.Counts {
	p.now = p.now.Add(time.Millisecond)
	for _, src := range p.sources {
		src.crash()
	}
	for _, f := range p.inputs {
		f.crash()
	}
	p.second.crash()
	return p.run()
}

// useProfile restarts the sources with an event mapping.
func (p *deployment) useProfile(event string) {
	profile, err := input.ParseProfile([]byte("name: p\nevent: " + event))
	require.NoError(p.t, err)
	decoder, err := profile.NewSourceDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(p.t, err)
	for _, src := range p.sources {
		src.cfg.Decoder = decoder.AnyKey()
	}
	p.restart()
}

// letters returns the dead letters as the records that dead-letters replay sends.
func (p *deployment) letters() (all []letter) {
	var stages []*fakeRuntime
	for _, src := range p.sources {
		stages = append(stages, src.fakeRuntime)
	}
	for _, f := range p.inputs {
		stages = append(stages, f.fakeRuntime)
	}
	for i, stage := range stages {
		for _, e := range stage.to("delivery-events-dead-letter") {
			l := letter{fakeRecord{key: e.Key, value: e.Value, timestamp: p.now}, stage.input}
			if ticket := e.Headers[ledger.Header]; ticket != nil {
				l.more = []*kafka.Header{{Key: []byte(ledger.Header), Value: ticket}}
			}
			if i >= len(p.sources) {
				l.to = p.inputOf(e.Key).input
			}
			all = append(all, l)
		}
	}
	return all
}

type letter struct {
	fakeRecord
	to *fakeTopic
}

func (p *deployment) replay(letters []letter) *model.Counts {
	for _, l := range letters {
		l.to.records = append(l.to.records, l.fakeRecord)
	}
	return p.run()
}

// events returns n events of different deliveries, the given seconds apart.
func events(prefix string, n int, from, apart float64) []fakeRecord {
	records := make([]fakeRecord, n)
	for i := range records {
		records[i] = wire(prefix+strconv.Itoa(i), "CREATED", from+float64(i)*apart)
	}
	return records
}

// zoneless is events whose times are those of UTC, without the Z.
func zoneless(prefix string, n int, from, apart float64) []fakeRecord {
	records := events(prefix, n, from, apart)
	for i, r := range records {
		records[i] = wire(r.key, "CREATED", from+float64(i)*apart, "occurred_at", r.timestamp.Format("2006-01-02T15:04:05.000"))
	}
	return records
}

// warned describes the warnings about rejected and ignored records.
func warned(c *model.Counts) (all []string) {
	for _, r := range c.Rejections {
		all = append(all, fmt.Sprintf("%s/%s %d", r.Source, r.Reason, r.Count))
	}
	return all
}

func outstanding(c *model.Counts) (n int64) {
	for _, r := range c.Rejected {
		n += r.Count
	}
	return n
}

func liveOf(c *model.Counts) (n int64) {
	for _, s := range c.All.Counts {
		n += s.Live
	}
	return n
}

// bothPaths runs a test on a source of three partitions, and on the input.
func bothPaths(t *testing.T, test func(t *testing.T, p *deployment, topic string)) {
	t.Helper()
	t.Run("source", func(t *testing.T) { test(t, newDeployment(t, 3, 2), "orders") })
	t.Run("input", func(t *testing.T) { test(t, newDeployment(t, 0, 2), "") })
}

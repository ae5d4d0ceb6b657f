package reconcile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors"
)

// partitionedTable is a table whose changes arrive flattened, and without commit times.
type partitionedTable struct {
	*world
	source *input.Decoder
	now    int64
	rows   map[string]*model.Event
}

func newPartitionedTable(t *rapid.T) *partitionedTable {
	final := rapid.SampledFrom([]string{"", "final: [CANCELLED]", "final: [DELIVERED]", "final: [CANCELLED, DELIVERED]"}).Draw(t, "final")
	profile, err := input.ParseProfile(fmt.Appendf(nil, `name: p
extends: built-in
%s
event: {delivery_id: id, status: state, occurred_at: at, deleted: %s}`, final, rapid.SampledFrom([]string{"CANCELLED", "remove"}).Draw(t, "deleted")))
	require.NoError(t, err)
	s := counting.DefaultSettings()
	s.Lifecycle = profile.Lifecycle()
	s.TerminalSkew = rapid.SampledFrom([]time.Duration{0, time.Minute}).Draw(t, "skew")
	source, err := profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	return &partitionedTable{&world{settings: s, decoder: decoder, table: processors.NewReplay(s)}, source.AnyKey(), epoch, map[string]*model.Event{}}
}

// send publishes a change, which takes the connector a second.
func (p *partitionedTable) send(t *rapid.T, id, columns string) *input.Decoded {
	var out input.Decoded
	p.source.Decode(&input.Record{
		Key: `{"id":"` + id + `","depot":"east"}`, Value: []byte(`{"id":"` + id + `","depot":"east",` + columns + `}`), Timestamp: p.now + int64(time.Second),
	}, &out)
	require.Equal(t, input.IsEvent, out.Outcome)
	p.publish(t, &out.Event)
	return &out
}

func (p *partitionedTable) write(t *rapid.T, id, status string) {
	p.rows[id] = &p.send(t, id, fmt.Sprintf(`"state":%q,"at":%q,"__op":"u","__deleted":"false"`, status, corrections.Instant(p.now))).Event
}

func (p *partitionedTable) delete(t *rapid.T, id string) {
	delete(p.rows, id)
	require.Equal(t, model.CauseDeleteWithoutTime, p.send(t, id, `"state":"CREATED","at":0,"__op":"d","__deleted":"true"`).Cause)
}

func (p *partitionedTable) export() *export {
	x := &export{at: p.now}
	for _, e := range p.rows {
		row := corrections.NewRow(new(strings.Builder), &model.Event{DeliveryID: e.DeliveryID, Status: e.Status, OccurredAt: e.OccurredAt}, int64(len(x.rows)+2))
		row.Updated = true
		x.rows = append(x.rows, row)
	}
	return x
}

// repair does what the warning prints.
func (p *partitionedTable) repair(t *rapid.T, x *export, overrides ...corrections.Guard) {
	require.Contains(t, warnings.CauseOf(&model.Incident{Cause: model.CauseDeleteWithoutTime}).Advice, "reconcile FILE --as-of=START --repair with")
	o := &Options{Repair: true, Overrides: overrides}
	c := p.comparer(x)
	c.repairs = true
	c.overrides = overrides
	report := c.report(model.Position{})
	require.NoError(t, o.Overrides.Check(c.checkCorrections(report, o)...))
	for e := range c.corrections(report, nil, &model.Correction{Kind: model.CorrectionReconcile, By: "test", Reason: "test", AsOf: time.Unix(0, x.at)}) {
		p.publish(t, &e)
	}
}

func TestThePrintedRepairRestoresMovedRows(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := newPartitionedTable(t)
		ids := strings.Split("abcdefghijkl", "")[:rapid.SampledFrom([]int{1, few + 2}).Draw(t, "rows")]
		change := func(status string, moves bool) {
			p.now += int64(rapid.SampledFrom([]time.Duration{2 * time.Second, time.Hour}).Draw(t, "gap"))
			for _, id := range ids {
				if moves {
					p.delete(t, id)
				}
				p.write(t, id, status)
			}
		}
		change("CREATED", false)
		change("PICKED_UP", true)
		for _, status := range []string{"PICKED_UP", "DELIVERING", "DELIVERING", "DELIVERED"}[:rapid.IntRange(0, 4).Draw(t, "further changes")] {
			change(status, rapid.Bool().Draw(t, "moves"))
		}
		p.now += int64(rapid.SampledFrom([]time.Duration{time.Minute, 10 * time.Hour, 30 * time.Hour}).Draw(t, "pause"))
		p.write(t, "traffic", "CREATED")
		x := p.export()
		want := p.settings.Lifecycle.Name(p.rows["a"].Status)
		deletedSince := want != "DELIVERED" && rapid.Bool().Draw(t, "deleted after the export")
		if deletedSince {
			p.delete(t, "a")
		}

		p.repair(t, x)

		require.Empty(t, p.comparer(x).report(model.Position{}).Differences)
		switch {
		case deletedSince:
			require.Empty(t, p.liveStatus("a"))
		case want != "DELIVERED":
			require.Equal(t, want, p.liveStatus("a"))
			p.now += int64(time.Minute)
			p.write(t, "a", "DELIVERED")
			require.Equal(t, "DELIVERED", p.settings.Lifecycle.Name(p.table.Row("a").Latest.Status), "later events count")
		}
	})
}

// The export still has the row, and was saved after its delete. No later event shows that the database was busy.
func TestARowThatIsDeletedWhileTheQueryRunsStaysDeleted(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := newPartitionedTable(t)
		p.write(t, "a", "CREATED")
		p.now += int64(time.Hour)
		p.write(t, "traffic", "CREATED")
		x := p.export()
		p.delete(t, "a")
		x.at += int64(5 * time.Second)
		deleted := p.settings.RowState(p.table.Row("a"), p.table.StreamTime())

		p.repair(t, x)

		require.Empty(t, p.liveStatus("a"))
		require.Equal(t, deleted, p.settings.RowState(p.table.Row("a"), p.table.StreamTime()))
	})
}

// A row that is newer than a delete shows that the query began after it. Otherwise every run would defer the
// difference for as long as no row changes.
func TestALostInsertAfterADeleteIsFoundOnAQuietSystem(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := newPartitionedTable(t)
		p.write(t, "a", "CREATED")
		inserted := *p.rows["a"]
		p.now += int64(time.Hour)
		p.delete(t, "a")
		p.now += int64(2 * time.Second)
		inserted.OccurredAt = p.now
		p.rows["a"] = &inserted

		p.repair(t, p.export())

		require.Equal(t, "CREATED", p.liveStatus("a"))
	})
}

// A saved file does not say when its query began, so the row may have been deleted while the query ran.
func TestADeleteAfterEveryRowIsUndoneOnlyIfTheTimeOfTheExportIsKnown(t *testing.T) {
	for saved, want := range map[bool]string{false: "CREATED", true: ""} {
		testtier.Check(t, func(t *rapid.T) {
			p := newPartitionedTable(t)
			p.write(t, "a", "CREATED")
			moved := p.rows["a"]
			p.now += int64(time.Minute)
			p.delete(t, "a")
			p.rows["a"] = moved
			p.now += int64(time.Minute)
			x := p.export()
			x.saved = saved

			p.repair(t, x, corrections.GuardAge)

			require.Equal(t, want, p.liveStatus("a"))
		})
	}
}

func TestAFrozenReplicaRestoresNoDeletedRow(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := newPartitionedTable(t)
		p.write(t, "a", "CREATED")
		x := p.export()
		p.now += rapid.SampledFrom([]int64{0, hour}).Draw(t, "deleted after")
		p.delete(t, "a")
		p.now += hour
		p.write(t, "traffic", "CREATED")
		x.at = p.now

		p.repair(t, x)

		require.Empty(t, p.liveStatus("a"))
	})
}

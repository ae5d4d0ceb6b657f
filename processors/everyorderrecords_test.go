package processors

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// The records of TestEveryOrderOfArrival. All belong to one delivery, and their times are minutes after 10:00.

const (
	sampleID       = "D"
	nextDay        = 26 * 60 // more than the allowed lateness after the first hour
	evictionMinute = 30 * 60 // at this stream time, the closings of the first hour are evicted
)

func minuteTime(minute int) time.Time {
	return time.Date(2026, time.November, 30, 10, minute, 0, 0, time.UTC)
}

func minuteText(minute int) string { return minuteTime(minute).Format(time.RFC3339) }

// sample is a record of the input.
type sample struct {
	model.Event
	name string
	// position is set if the record has a place that no other record can have, such as a position in a database log.
	position string
}

// alphabet collects the records from which sets are drawn. The records pass through the real decoders.
type alphabet struct {
	t         *testing.T
	lifecycle *model.Lifecycle
	samples   []*sample
}

func (a *alphabet) decode(decoder *input.Decoder, record *input.Record) model.Event {
	var decoded input.Decoded
	decoder.Decode(record, &decoded)
	require.Equal(a.t, input.IsEvent, decoded.Outcome, "%s: %s", record.Value, decoded.Detail)
	return decoded.Event
}

// publish adds e in the form in which the input has it.
func (a *alphabet) publish(name, position string, e model.Event) {
	decoder, err := input.NewDecoder(input.FormatAuto, a.lifecycle)
	require.NoError(a.t, err)
	record := &input.Record{Key: sampleID, Value: input.EncodeNative(&e, a.lifecycle)}
	a.samples = append(a.samples, &sample{a.decode(decoder, record), name, position})
}

// read returns the event that a source makes of a record. A nil value is a tombstone.
func (a *alphabet) read(topic, mapping string, sent int, value []byte) model.Event {
	profile, err := input.ParseProfile([]byte("name: p\nevent: {delivery_id: id, status: status, " + mapping + "}"))
	require.NoError(a.t, err)
	decoder, err := profile.NewSourceDecoder(input.FormatAuto, a.lifecycle)
	require.NoError(a.t, err)
	return a.decode(decoder.AnyKey(), &input.Record{
		Topic: topic, Key: sampleKey, Value: value, Timestamp: minuteTime(sent).Add(time.Second).UnixNano(),
	})
}

func (a *alphabet) event(status string, minute int) model.Event {
	known, found := a.lifecycle.Lookup(status)
	require.True(a.t, found, status)
	return model.Event{DeliveryID: sampleID, Status: known, OccurredAt: minuteTime(minute).UnixNano()}
}

// detail adds a field to an event, and returns the text for the name of the record.
type detail func(e *model.Event) string

func withSequence(n int) detail {
	return func(e *model.Event) string {
		e.Sequence, e.Sequenced = int64(n), true
		return fmt.Sprint(" #", n)
	}
}

func withRegion(region string) detail {
	return func(e *model.Event) string {
		e.Dimensions[model.Region] = region
		return " in " + region
	}
}

func withPromise(minute int) detail {
	return func(e *model.Event) string {
		e.PromisedBy = minuteTime(minute).UnixNano()
		return fmt.Sprint(" promised by ", minute)
	}
}

// events adds an ordinary event with each of the statuses.
func (a *alphabet) events(statuses []string, minute int, details ...detail) {
	for _, status := range statuses {
		e := a.event(status, minute)
		name := fmt.Sprint(status, " ", minute)
		for _, add := range details {
			name += add(&e)
		}
		a.publish(name, "", e)
	}
}

func (a *alphabet) eventsAt(statuses []string, minutes ...int) {
	for _, minute := range minutes {
		a.events(statuses, minute)
	}
}

const (
	sampleKey     = `{"id":"` + sampleID + `"}`
	inCommitOrder = "occurred_at: [$commit, at], deleted: "
)

// sampleRow returns a database row. more is empty, or has further members after a comma.
func sampleRow(status string, minute int, more string) []byte {
	return fmt.Appendf(nil, `{"id":%q,"status":%q,"at":%q%s}`, sampleID, status, minuteText(minute), more)
}

// change adds a record of Debezium. step numbers the changes of one commit, and deleted is the profile's setting.
func (a *alphabet) change(name, deleted string, minute, step int, members string) {
	position := minute + step
	value := fmt.Appendf(nil, `{%s,"source":{"connector":"postgresql","ts_ms":%d,"lsn":%d}}`,
		members, minuteTime(minute).UnixMilli(), position)
	e := a.read("table", inCommitOrder+deleted, minute, value)
	a.publish(fmt.Sprintf("%s %d #%d", name, minute, position), fmt.Sprint("table ", position), e)
}

func (a *alphabet) updates(statuses []string, minute, step int) {
	for _, status := range statuses {
		members := fmt.Sprintf(`"op":"u","before":null,"after":%s`, sampleRow(status, minute, ""))
		a.change("row "+status, "remove", minute, step, members)
	}
}

func (a *alphabet) deletion(name, deleted string, minute int, row []byte) {
	a.change(name, deleted, minute, 1, fmt.Sprintf(`"op":"d","before":%s,"after":null`, row))
}

// commits adds, for each minute, the two forms of a delete and the rows that may follow in the same commit.
func (a *alphabet) commits(deleted string, statuses []string, minutes ...int) {
	for _, minute := range minutes {
		a.deletion("delete of the key", deleted, minute, []byte(sampleKey))
		a.deletion("delete of PICKED_UP", deleted, minute, sampleRow("PICKED_UP", minute, ""))
		a.updates(statuses, minute, 2)
	}
}

func (a *alphabet) tombstone(minute int) {
	a.publish(fmt.Sprint("tombstone ", minute), "", a.read("table", inCommitOrder+"remove", minute, nil))
}

// softDeletes adds each row with and without the mark of a soft delete. Setting the mark keeps the row's time.
func (a *alphabet) softDeletes(statuses []string, minutes ...int) {
	for _, minute := range minutes {
		for _, status := range statuses {
			for _, kind := range []string{"unmarked", "marked"} {
				row := sampleRow(status, minute, fmt.Sprint(`,"gone":`, kind == "marked"))
				e := a.read("rows", "occurred_at: at, removed: {gone: [true]}", minute, row)
				a.publish(fmt.Sprint(kind, " ", status, " ", minute), fmt.Sprint(kind, minute), e)
			}
		}
	}
}

// reportedClosing adds a closing whose closed_at is before its report.
func (a *alphabet) reportedClosing(topic, status string, closed, reported int) {
	row := sampleRow(status, reported, fmt.Sprintf(`,"closed":%q`, minuteText(closed)))
	e := a.read(topic, "occurred_at: at, closed_at: closed", reported, row)
	a.publish(fmt.Sprintf("%s %d reported by %s at %d", status, closed, topic, reported), fmt.Sprint(topic, reported), e)
}

// dmsChange adds a record of AWS DMS, which has the time at which the connector has read the change.
func (a *alphabet) dmsChange(operation, status string, minute, read int) {
	value := fmt.Appendf(nil, `{"data":%s,"metadata":{"record-type":"data","operation":%q,"timestamp":%q}}`,
		sampleRow(status, minute, ""), operation, minuteText(read))
	e := a.read("dms", inCommitOrder+"remove", read, value)
	a.publish(fmt.Sprintf("%s %s %d read at %d", operation, status, minute, read), fmt.Sprint("dms ", read), e)
}

// corrections adds each kind of record that close, remove and reconcile publish. The commands date a correction after
// the delivery's latest event, so a set has at most one correction with each time.
func (a *alphabet) corrections(minute int, details ...detail) {
	at := minuteTime(minute)
	requested := minuteTime(minute + 1)
	exported := minuteTime(minute + 17)
	add := func(name, status string, c model.Correction) {
		c.By = "test"
		c.Reason = "test"
		e := a.event(status, minute)
		e.Correction = &c
		name = fmt.Sprint(name, " ", status, " ", minute)
		for _, addDetail := range details {
			name += addDetail(&e)
		}
		a.publish(name, fmt.Sprint("correction ", minute), e)
	}
	const reconcile = model.CorrectionReconcile
	add("close", "CANCELLED", model.Correction{Kind: model.CorrectionClose, AsOf: requested})
	add("remove", "PICKED_UP", model.Correction{Kind: model.CorrectionRemove, AsOf: requested})
	add("remove", "DELIVERED", model.Correction{Kind: model.CorrectionRemove, AsOf: requested, ClosedAt: at})
	add("reconcile", "PICKED_UP", model.Correction{Kind: reconcile, AsOf: exported})
	add("reconcile", "DELIVERED", model.Correction{Kind: reconcile, AsOf: exported, ClosedAt: at})
	add("estimate", "DELIVERED", model.Correction{Kind: reconcile, AsOf: exported})
	add("keep-alive", "PICKED_UP", model.Correction{Kind: reconcile, AsOf: exported, LastEventAt: minuteTime(0)})
}

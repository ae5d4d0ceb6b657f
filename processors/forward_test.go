package processors_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/records"
)

type fixedForwarding struct {
	obstacle string
	wrapped  bool
}

func (f fixedForwarding) Obstacle() string  { return f.obstacle }
func (f fixedForwarding) WrappedKeys() bool { return f.wrapped }

// With murmur2 and two partitions, these IDs belong to partitions 0 and 1.
const localID, remoteID = "foobar", "abc"

// forwardingStage returns partition 0 of 2, before its assignment.
func forwardingStage(t *testing.T, forwarding fixedForwarding, input ...fakeRecord) *firstStage {
	t.Helper()
	f := newFirstStage(t, shortSettings(), input...)
	f.partitions, f.cfg.Forwarding = 2, forwarding
	return f
}

func keyed(key string, r fakeRecord) fakeRecord {
	r.key = key
	return r
}

func withHeaderNamed(name string, r fakeRecord) fakeRecord {
	r.more = append(r.more, &kafka.Header{Key: []byte(name), Value: []byte("x")})
	return r
}

// quotedIn returns an ID whose quoted key belongs to a partition, and whose plain key belongs to the other one.
func quotedIn(partition int32) (id, key string) {
	for i := 0; ; i++ {
		id, key = fmt.Sprint("Q-", i), fmt.Sprintf(`"Q-%d"`, i)
		if kafka.Murmur2.Partition([]byte(key), 2) == partition && kafka.Murmur2.Partition([]byte(id), 2) != partition {
			return id, key
		}
	}
}

func TestAValidEventIsForwardedOnce(t *testing.T) {
	quotedID, quoted := quotedIn(1)
	for name, c := range map[string]struct {
		original fakeRecord
		key      string
	}{
		"another partitioner":      {wire(remoteID, "CREATED", 1), remoteID},
		"a quoted key":             {keyed(quoted, wire(quotedID, "CREATED", 1)), quoted},
		"no key":                   {keyed("", wire(remoteID, "CREATED", 1)), remoteID},
		"a foreign key, but local": {keyed("order-1", wire(localID, "CREATED", 1)), localID},
	} {
		t.Run(name, func(t *testing.T) {
			f := forwardingStage(t, fixedForwarding{}, withHeaderNamed("trace", c.original))
			f.assign()
			f.consume(1)
			f.crash()
			f.drain()
			f.crash()
			f.produce(fakeRecord{key: localID, timestamp: c.original.timestamp})
			f.drain()

			copies := f.to("delivery-events")
			require.Len(t, copies, 1)
			require.Equal(t, c.key, copies[0].Key)
			require.Equal(t, c.original.value, copies[0].Value)
			require.Equal(t, []kafka.Header{
				{Key: []byte("trace"), Value: []byte("x")},
				{Key: []byte("deliverystat.forwarded"), Value: fmt.Append(nil, "0/0/", c.original.timestamp.UnixMilli())},
			}, copies[0].All)
			require.Empty(t, f.letters())
			row := f.checkpointRow()
			require.EqualValues(t, 1, row.Forwarded)
			require.EqualValues(t, model.None, row.StreamTime, "the original does not advance stream time")
			require.Zero(t, row.Rows)
			require.Empty(t, row.Incidents)
			require.Empty(t, row.Rejected)
		})
	}
}

func TestWhatIsNotForwardedIsADeadLetter(t *testing.T) {
	misplaced, unkeyed := wire(remoteID, "CREATED", 1), keyed("", wire(remoteID, "CREATED", 1))
	future := misplaced
	future.timestamp = future.timestamp.Add(-48 * time.Hour)
	quotedID, quoted := quotedIn(0)
	for name, c := range map[string]struct {
		forwarding fixedForwarding
		input      []fakeRecord
		reason     model.Reason
		message    string
	}{
		"no ACL":                 {fixedForwarding{obstacle: "of an ACL"}, []fakeRecord{misplaced}, model.WrongPartition, "not forwarded, because of an ACL"},
		"wrapped keys elsewhere": {fixedForwarding{wrapped: true}, []fakeRecord{unkeyed}, model.KeyMismatch, "wrapped keys"},
		"wrapped keys here":      {fixedForwarding{}, []fakeRecord{keyed(quoted, wire(quotedID, "CREATED", 1)), unkeyed}, model.KeyMismatch, "wrapped keys"},
		"a copy":                 {fixedForwarding{}, []fakeRecord{withHeaderNamed(records.HeaderForwarded, misplaced)}, model.WrongPartition, ""},
		"a source checkpoint":    {fixedForwarding{}, []fakeRecord{withHeaderNamed(records.HeaderSourceCheckpoint, misplaced)}, model.WrongPartition, ""},
		"a source report":        {fixedForwarding{}, []fakeRecord{withHeaderNamed(records.HeaderSourceReport, misplaced)}, model.WrongPartition, ""},
		"too large":              {fixedForwarding{}, []fakeRecord{wire(remoteID, "CREATED", 1, "note", strings.Repeat("x", 1<<20))}, model.WrongPartition, "too large"},
		"from the future":        {fixedForwarding{}, []fakeRecord{future}, model.Future, ""},
		"no key and no status":   {fixedForwarding{}, []fakeRecord{keyed("", wire(remoteID, "", 1))}, model.MissingField, "status"},
	} {
		t.Run(name, func(t *testing.T) {
			f := forwardingStage(t, c.forwarding, c.input...)
			f.assign()
			f.drain()

			require.Empty(t, f.to("delivery-events"))
			require.Equal(t, []model.Reason{c.reason}, f.reasons())
			require.Contains(t, string(f.letters()[0].Headers[records.HeaderMessage]), c.message)
			require.Zero(t, f.checkpointRow().Forwarded)
		})
	}
}

func TestATallyTellsOtherPartitionsOfWrappedKeys(t *testing.T) {
	quotedID, quoted := quotedIn(0)
	f := forwardingStage(t, fixedForwarding{}, wire(localID, "CREATED", 1))
	reported := func() bool {
		f.drain()
		tallies := f.tallies()
		return tallies[len(tallies)-1].WrappedKeys
	}
	f.assign()
	require.False(t, reported())

	f.produce(keyed(quoted, wire(quotedID, "CREATED", 1)))
	require.True(t, reported())

	f.crash()
	f.produce(wire(localID, "ASSIGNED", 2))
	require.True(t, reported(), "after a restart")
}

func TestAKeyThatTheProfileReadsIsNotReplaced(t *testing.T) {
	profile, err := input.ParseProfile([]byte("name: p\nevent: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, order_id: $key}\n"))
	require.NoError(t, err)
	f := forwardingStage(t, fixedForwarding{}, keyed("order-1", wire(remoteID, "CREATED", 1)))
	f.cfg.Decoder, err = profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	f.cfg.Settings.SetDecoder(f.cfg.Decoder)
	f.assign()
	f.drain()

	require.Empty(t, f.to("delivery-events"))
	require.Contains(t, string(f.letters()[0].Headers[records.HeaderMessage]), "it would be another event")
}

func TestTheHeaderOfRereadStaysTheLastOne(t *testing.T) {
	f := forwardingStage(t, fixedForwarding{}, withHeaderNamed(records.HeaderReread, wire(remoteID, "CREATED", 1)))
	f.assign()
	f.drain()

	headers := f.to("delivery-events")[0].All
	require.Equal(t, []string{records.HeaderForwarded, records.HeaderReread}, []string{string(headers[0].Key), string(headers[1].Key)})
}

func TestAReplayedDeadLetterIsSettledByItsCopy(t *testing.T) {
	original := keyed("", wire(localID, "CREATED", 1))
	f := forwardingStage(t, fixedForwarding{obstacle: "of an ACL"}, original)
	f.assign()
	f.drain()
	outstanding := f.checkpointRow().Rejected
	resent := func(key string, r emittedRecord) fakeRecord {
		record := fakeRecord{key: key, value: r.Value, timestamp: original.timestamp}
		for i := range r.All {
			record.more = append(record.more, &r.All[i])
		}
		return record
	}
	f.cfg.Forwarding = fixedForwarding{}
	f.crash()

	f.produce(resent("", f.letters()[0]))
	f.drain()
	require.Equal(t, outstanding, f.checkpointRow().Rejected)

	f.produce(resent(localID, f.to("delivery-events")[0]))
	f.drain()
	f.check(map[string]string{localID: "CREATED"}, map[string]int64{"live CREATED": 1})
	require.Empty(t, ledger.Book(f.checkpointRow().Rejected).Balances())
}

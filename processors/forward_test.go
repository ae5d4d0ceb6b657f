package processors_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/records"
)

type fakeForwarding struct {
	obstacle  string
	wrapped   bool
	oldCopies bool
}

func (f *fakeForwarding) Obstacle() string       { return f.obstacle }
func (f *fakeForwarding) WrappedKeys() bool      { return f.wrapped }
func (f *fakeForwarding) ExpectOldCopies()       { f.oldCopies = true }
func (f *fakeForwarding) ExpectsOldCopies() bool { return f.oldCopies }

// With murmur2 and two partitions, these IDs belong to partitions 0 and 1.
const localID, remoteID = "foobar", "abc"

// forwardingStage returns partition 0 of 2, before its assignment.
func forwardingStage(t *testing.T, forwarding *fakeForwarding, input ...fakeRecord) *firstStage {
	t.Helper()
	f := newFirstStage(t, shortSettings(), input...)
	f.partitions, f.cfg.Forwarding = 2, forwarding
	return f
}

// assignWithAnyKeys begins the table while it cannot forward, so that it counts quoted and wrapped keys in place.
func (f *firstStage) assignWithAnyKeys() {
	forwarding := f.cfg.Forwarding
	f.cfg.Forwarding = nil
	f.assign()
	f.step(0)
	f.cfg.Forwarding = forwarding
	f.crash()
}

// recordOfCopy returns a forwarded copy as a record of the input.
func recordOfCopy(r emittedRecord, timestamp time.Time) fakeRecord {
	record := fakeRecord{key: string(r.CopiedKey), value: r.Value, timestamp: timestamp}
	for i := range r.All {
		record.more = append(record.more, &r.All[i])
	}
	return record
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
		original  fakeRecord
		plainKeys bool
		placedBy  string
	}{
		"another partitioner":          {wire(remoteID, "CREATED", 1), true, remoteID},
		"a quoted key":                 {keyed(quoted, wire(quotedID, "CREATED", 1)), false, quoted},
		"a quoted key with plain keys": {keyed(quoted, wire(quotedID, "CREATED", 1)), true, quotedID},
		"no key":                       {keyed("", wire(remoteID, "CREATED", 1)), false, remoteID},
		"a foreign key, but local":     {keyed("order-1", wire(localID, "CREATED", 1)), true, localID},
	} {
		t.Run(name, func(t *testing.T) {
			f := forwardingStage(t, &fakeForwarding{}, withHeaderNamed("trace", c.original))
			if c.plainKeys {
				f.assign()
			} else {
				f.assignWithAnyKeys()
			}
			f.consume(1)
			f.crash()
			f.drain()
			f.crash()
			f.produce(fakeRecord{key: localID, timestamp: c.original.timestamp})
			f.drain()

			copies := f.to("delivery-events")
			require.Len(t, copies, 1)
			require.Equal(t, c.placedBy, copies[0].Key)
			require.Equal(t, c.original.key, string(copies[0].CopiedKey))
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
		forwarding *fakeForwarding
		input      []fakeRecord
		reason     model.Reason
		message    string
	}{
		"no ACL":                 {&fakeForwarding{obstacle: "of an ACL"}, []fakeRecord{misplaced}, model.WrongPartition, "not forwarded, because of an ACL"},
		"wrapped keys elsewhere": {&fakeForwarding{wrapped: true}, []fakeRecord{unkeyed}, model.KeyMismatch, "wrapped keys"},
		"wrapped keys here":      {&fakeForwarding{}, []fakeRecord{keyed(quoted, wire(quotedID, "CREATED", 1)), unkeyed}, model.KeyMismatch, "wrapped keys"},
		"a copy":                 {&fakeForwarding{}, []fakeRecord{withHeaderNamed(records.HeaderForwarded, misplaced)}, model.WrongPartition, ""},
		"a copy without a key":   {&fakeForwarding{}, []fakeRecord{withHeaderNamed(records.HeaderForwarded, unkeyed)}, model.WrongPartition, ""},
		"a source checkpoint":    {&fakeForwarding{}, []fakeRecord{withHeaderNamed(records.HeaderSourceCheckpoint, misplaced)}, model.WrongPartition, ""},
		"a source report":        {&fakeForwarding{}, []fakeRecord{withHeaderNamed(records.HeaderSourceReport, misplaced)}, model.WrongPartition, ""},
		"too large":              {&fakeForwarding{}, []fakeRecord{wire(remoteID, "CREATED", 1, "note", strings.Repeat("x", 1<<20))}, model.WrongPartition, "too large"},
		"from the future":        {&fakeForwarding{}, []fakeRecord{future}, model.Future, ""},
		"no key and no status":   {&fakeForwarding{}, []fakeRecord{keyed("", wire(remoteID, "", 1))}, model.MissingField, "status"},
	} {
		t.Run(name, func(t *testing.T) {
			f := forwardingStage(t, c.forwarding, c.input...)
			f.assignWithAnyKeys()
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
	f := forwardingStage(t, &fakeForwarding{}, wire(localID, "CREATED", 1))
	reported := func() bool {
		f.drain()
		tallies := f.tallies()
		return tallies[len(tallies)-1].WrappedKeys
	}
	f.assignWithAnyKeys()
	require.False(t, reported())

	f.produce(keyed(quoted, wire(quotedID, "CREATED", 1)))
	require.True(t, reported())

	f.crash()
	f.produce(wire(localID, "ASSIGNED", 2))
	require.True(t, reported(), "after a restart")
}

const orderInKey = "name: p\nevent: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, order_id: $key}\n"

func TestAProfileReadsTheKeyOfACopy(t *testing.T) {
	f := forwardingStage(t, &fakeForwarding{}, keyed("order-1", wire(localID, "CREATED", 1)))
	f.useProfile(orderInKey)
	f.assign()
	f.readCopies()

	require.Empty(t, f.letters())
	require.Equal(t, "order-1", f.deliveries()[localID].Dimensions[model.OrderID])
}

// Processors that start together on an old table read their backlog before the table has gained the added rules.
func TestACopyKeepsItsKeyBeforeTheRollout(t *testing.T) {
	f := forwardingStage(t, &fakeForwarding{}, keyed("order-1", wire(remoteID, "CREATED", 1)))
	f.cfg.Settings = withoutKeptKeys()
	f.useProfile(orderInKey)
	f.assignWithAnyKeys()
	f.drain()

	require.Empty(t, f.letters())
	require.Equal(t, "order-1", string(f.to("delivery-events")[0].CopiedKey))
}

func TestEveryTableCountsACopyInThePartitionOfItsID(t *testing.T) {
	id, quoted := quotedIn(1)
	for _, key := range []string{id, quoted, "order-1", ""} {
		f := forwardingStage(t, &fakeForwarding{}, withHeaderNamed(records.HeaderForwarded, keyed(key, wire(id, "CREATED", 1))))
		f.cfg.Settings = withoutKeptKeys()
		f.assignWithAnyKeys()
		f.drain()

		require.Equal(t, map[string]string{id: "CREATED"}, f.statuses(), key)
	}
}

func TestTheWarningHasTheLastObstacle(t *testing.T) {
	forwarding := &fakeForwarding{}
	f := forwardingStage(t, forwarding)
	f.assign()
	for _, forwarding.obstacle = range []string{"of an ACL", "the topic is read-only"} {
		f.produce(wire(remoteID, "CREATED", 1))
		f.drain()

		require.Equal(t, forwarding.obstacle, f.checkpointRow().Incidents[0].Problem)
	}
}

func TestTheHeaderOfRereadStaysTheLastOne(t *testing.T) {
	f := forwardingStage(t, &fakeForwarding{}, withHeaderNamed(records.HeaderReread, wire(remoteID, "CREATED", 1)))
	f.assign()
	f.drain()

	headers := f.to("delivery-events")[0].All
	require.Equal(t, []string{records.HeaderForwarded, records.HeaderReread}, []string{string(headers[0].Key), string(headers[1].Key)})
}

func TestAReplayedDeadLetterIsSettledByItsCopy(t *testing.T) {
	original := keyed("", wire(localID, "CREATED", 1))
	f := forwardingStage(t, &fakeForwarding{obstacle: "of an ACL"}, original)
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
	f.cfg.Forwarding = &fakeForwarding{}
	f.crash()

	f.produce(resent("", f.letters()[0]))
	f.drain()
	require.Equal(t, outstanding, f.checkpointRow().Rejected)

	f.produce(resent(localID, f.to("delivery-events")[0]))
	f.drain()
	f.check(map[string]string{localID: "CREATED"}, map[string]int64{"live CREATED": 1})
	require.Empty(t, ledger.Book(f.checkpointRow().Rejected).Balances())
}

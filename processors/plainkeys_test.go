package processors_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/processors"
)

// withoutKeptKeys returns the settings of a table that has not yet chosen whether it has plain keys.
func withoutKeptKeys() *counting.Settings {
	s := shortSettings()
	s.Lacks = counting.CopiesKeepKeys
	return s
}

func (f *fleet) plainKeys() (all []bool) {
	for _, row := range f.rows() {
		all = append(all, counting.HasPlainKeys(row.Settings))
	}
	return all
}

func (f *fleet) setForwarding(forwarding processors.Forwarding) {
	for _, p := range f.partitions {
		p.cfg.Forwarding = forwarding
	}
}

func TestARolloutChoosesPlainKeysOnce(t *testing.T) {
	quotedID, quoted := quotedIn(1)
	for name, c := range map[string]struct {
		forwarding processors.Forwarding
		record     fakeRecord // of partition 1
		plain      bool
	}{
		"it can forward":   {&fakeForwarding{}, wire(remoteID, "CREATED", 1), true},
		"no ACL":           {&fakeForwarding{obstacle: "of an ACL"}, wire(remoteID, "CREATED", 1), false},
		"the user's input": {nil, wire(remoteID, "CREATED", 1), false},
		"a wrapped row":    {&fakeForwarding{}, keyed(quoted, wire(quotedID, "CREATED", 1)), false},
	} {
		for _, replicas := range []int{1, 2} {
			t.Run(name+"/"+strconv.Itoa(replicas), func(t *testing.T) {
				f := newFleet(t, 2, withoutKeptKeys())
				f.partitions[1].produce(c.record)
				f.partitions[1].drain()
				f.setForwarding(c.forwarding)
				f.move(1, replicas-1)

				for r := range replicas {
					require.Equal(t, []bool{false, false}, f.plainKeys())
					require.True(t, f.restart(r, shortSettings(), false))
					f.settle()
				}
				require.Equal(t, []bool{c.plain, c.plain}, f.plainKeys())

				f.setForwarding(&fakeForwarding{obstacle: map[bool]string{true: "of an ACL"}[c.plain]})
				for r := range replicas {
					require.True(t, f.restart(r, withLateness(time.Minute), false))
				}
				f.requireSettings("3 1m0s")
				require.Equal(t, []bool{c.plain, c.plain}, f.plainKeys())
			})
		}
	}
}

func TestPartitionsThatBeginWithDifferentKeysFollowTheFirst(t *testing.T) {
	f := newFleet(t, 2, shortSettings())
	first := f.partitions[0]
	first.cfg.Forwarding, first.committed = &fakeForwarding{}, -1
	clear(first.table)
	f.recover(0)
	require.Equal(t, []bool{true, false}, f.plainKeys())

	f.settle()

	require.Equal(t, []bool{true, true}, f.plainKeys())
}

func TestASinglePartitionCountsAQuotedKeyInPlace(t *testing.T) {
	f := newFirstStage(t, shortSettings(), keyed(`"a"`, wire("a", "CREATED", 1)), wire("a", "ASSIGNED", 2))
	f.cfg.Forwarding = &fakeForwarding{}
	f.assign()
	f.drain()

	require.Empty(t, f.to("delivery-events"))
	f.check(map[string]string{"a": "ASSIGNED"}, map[string]int64{"live ASSIGNED": 1})
}

func TestWithPlainKeysAQuotedKeyIsNeverCountedInPlace(t *testing.T) {
	quotedID, quoted := quotedIn(0)
	forwarding := &fakeForwarding{}
	f := forwardingStage(t, forwarding)
	f.assign()
	forwarding.obstacle = "of an ACL"
	f.produce(keyed(quoted, wire(quotedID, "CREATED", 1)), keyed(strconv.Quote(localID), wire(localID, "CREATED", 1)))
	f.drain()

	require.Equal(t, []model.Reason{model.KeyMismatch, model.KeyMismatch}, f.reasons())
	require.Empty(t, f.rowKeys())
}

func (f *firstStage) useProfile(text string) {
	profile, err := input.ParseProfile([]byte(text))
	require.NoError(f.t, err)
	f.cfg.Decoder, err = profile.NewDecoder(input.FormatAuto)
	require.NoError(f.t, err)
	f.cfg.Settings.SetDecoder(f.cfg.Decoder)
}

func TestADeleteWithAWrappedKeyFollowsItsDelivery(t *testing.T) {
	const mapping = "name: p\nevent: {delivery_id: delivery_id, status: status, occurred_at: occurred_at"
	for name, c := range map[string]struct {
		profile string
		live    map[string]string
		doubted int
	}{
		"it is applied": {mapping + ", deleted: remove}", map[string]string{}, 0},
		"it is ignored": {mapping + "}", map[string]string{remoteID: "CREATED"}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			tombstone := fakeRecord{key: `{"delivery_id":"` + remoteID + `"}`, timestamp: time.Unix(0, sec(2))}
			sender, home := forwardingStage(t, &fakeForwarding{}, tombstone), forwardingStage(t, &fakeForwarding{}, wire(remoteID, "CREATED", 1))
			home.partition = 1
			for _, f := range []*firstStage{sender, home} {
				f.useProfile(c.profile)
				f.assign()
				f.drain()
			}
			copies := sender.to("delivery-events")
			require.Len(t, copies, 1)
			require.Equal(t, remoteID, copies[0].Key)
			require.Nil(t, copies[0].Value)

			home.produce(recordOfCopy(copies[0], tombstone.timestamp))
			home.drain()

			require.Equal(t, c.live, home.statuses())
			require.Len(t, home.checkpointRow().Deletes, c.doubted)
		})
	}
}

func TestTwoFormsOfKeyWarnWhileBothAreInUse(t *testing.T) {
	quotedID, quoted := quotedIn(1)
	f := newFleet(t, 2, shortSettings())
	send := func(partition int, r fakeRecord) []model.Incident {
		f.partitions[partition].now = r.timestamp
		f.partitions[partition].produce(r)
		f.partitions[partition].drain()
		f.partitions[partition].crash()
		f.published()
		return f.counts.snapshot().Incidents
	}

	require.Empty(t, send(1, keyed(quoted, wire(quotedID, "CREATED", 1))))
	require.Equal(t, []model.Incident{{Cause: "mixed_keys", At: sec(1)}}, send(0, wire(localID, "CREATED", 2)))
	require.Equal(t, []model.Incident{{Cause: "mixed_keys", At: sec(2)}}, send(1, keyed(quoted, wire(quotedID, "ASSIGNED", 3))))
	require.Equal(t, []model.Incident{{Cause: "mixed_keys", At: sec(3)}}, send(1, wire(remoteID, "CREATED", 27)))
	require.Empty(t, send(1, wire(remoteID, "ASSIGNED", 29)), "the last row with a quoted key was abandoned, and has left the window")
}

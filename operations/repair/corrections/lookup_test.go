package corrections_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/repair/corrections"
)

// aged is a deployment with three partitions. Its deliveries d-0 to d-29 and why? have endings, and d-30 to d-44 rows.
// It cannot forward, so a quoted key stays in its own partition.
type aged struct {
	*clitest.Served
	t          *testing.T
	deployment corrections.Deployment
	region     string // in exports
}

func newAged(t *testing.T, key func(id string) string) *aged {
	t.Helper()
	s := clitest.ServeUsersInput(t, "3")
	records := []clitest.Record{clitest.OldEvent("why?", "DELIVERED", 9*clitest.Day)}
	for i := range 30 {
		records = append(records, clitest.OldEvent(fmt.Sprint("d-", i), "DELIVERED", time.Duration(150-i)*time.Hour))
	}
	for i := 30; i < 45; i++ {
		records = append(records, clitest.Event(fmt.Sprint("d-", i), "CREATED", time.Minute))
	}
	for i := range records {
		records[i].Key = key(records[i].Key)
	}
	clitest.SendTo(t, s.Address, clitest.UsersInput, records...)
	profile, _ := input.BuiltinProfile(input.BuiltinProfileName)
	a := &aged{Served: s, t: t, deployment: corrections.Deployment{
		Client: kafkatest.ClientOf(t, s.Address), Topics: model.NewTopics("", clitest.UsersInput),
		Profiles: table.Profiles{profile},
	}}
	clitest.Eventually(t, "the tombstones are written", func() (string, bool) {
		rows := statuses{}
		require.NoError(t, a.open().CatchUp(t.Context(), rows.visit))
		return fmt.Sprint(rows), len(rows) == 15
	})
	return a
}

func plainKey(id string) string { return id }

func (a *aged) open() *corrections.Table {
	table, err := corrections.Open(a.t.Context(), a.deployment, nil)
	require.NoError(a.t, err)
	return table
}

// statuses are those of the visited rows or endings.
type statuses map[string]model.Status

func (s statuses) visit(id string, _ int32, row *model.Row) {
	delete(s, id)
	if row != nil {
		s[id] = row.Latest.Status
	}
}

// find reads the table as close does.
func (a *aged) find(ids ...string) (statuses, error) {
	ctx, table, found := a.t.Context(), a.open(), statuses{}
	require.NoError(a.t, table.SkipOtherRows(ctx, ids, found.visit))
	if err := table.CatchUp(ctx, found.visit); err != nil {
		return nil, err
	}
	rowless := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return found[id] != model.Unknown })
	return found, table.FindEndings(ctx, rowless, found.visit)
}

// compared is what a comparison learns from the table.
type compared struct {
	found                   statuses
	spelling, questionMarks *corrections.Refusal
}

// compare reads the table as reconcile does, and also returns how many endings that took.
func (a *aged) compare(skip bool, ids ...string) (compared, int64) {
	ctx, table, found := a.t.Context(), a.open(), statuses{}
	export := "delivery_id,status,occurred_at,region\n"
	for _, id := range ids {
		export += fmt.Sprintf("%s,DELIVERED,%s,%s\n", id, time.Now().Format(time.RFC3339), a.region)
	}
	from, err := samples.Open("-", strings.NewReader(export))
	require.NoError(a.t, err)
	file, err := corrections.ReadFile(ctx, from, corrections.Format{Profile: table.Profiles[0]}, table.Settings, nil, nil)
	require.NoError(a.t, err)
	index := corrections.NewIndex(len(ids), func(i int32) *corrections.Row { return &file.Rows[i] })
	for i, id := range ids {
		index.Add(id, int32(i))
	}
	texts := corrections.NewTextCheck(file, index)
	visit := func(id string, p int32, row *model.Row) {
		if _, exported := texts.Find(id, row); exported {
			found.visit(id, p, row)
		}
	}
	inTable := func(i int32) bool { return found[ids[i]] != model.Unknown }
	require.NoError(a.t, table.CatchUp(ctx, visit))
	if skip {
		require.NoError(a.t, table.SkipOldEndings(ctx, texts, func(i int32) bool { return !inTable(i) }))
	}
	var read atomic.Int64
	require.NoError(a.t, table.ReadEndings(ctx, func(id string) bool {
		read.Add(1)
		return index.Resembles(id)
	}, visit))
	return compared{found, texts.Spelling(inTable), texts.QuestionMarks()}, read.Load()
}

func TestPropertySkippingChangesNoAnswerAndNoGuard(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, key := range []func(string) string{plainKey, strconv.Quote} {
		a := newAged(t, key)
		for seed := range testtier.Seeds(t, 12) {
			random := rand.New(rand.NewPCG(seed, 0))
			var ids []string
			for range 1 + random.IntN(4) {
				ids = append(ids, fmt.Sprint("d-", 1+random.IntN(44)))
			}
			ids = append(ids, [][]string{nil, nil, {"D-0"}, {"never"}, {"why?"}, {"who?"}}[seed%6]...)

			want, _ := a.compare(false, ids...)
			got, _ := a.compare(true, ids...)
			found, err := a.find(ids...)

			require.Equal(t, want, got, ids)
			require.Equal(t, slices.Contains(ids, "D-0"), got.spelling != nil, ids)
			require.NoError(t, err)
			for _, id := range ids {
				require.Equal(t, want.found[id], found[id], id)
			}
		}
		_, read := a.compare(true, "d-29", "d-40")
		require.Less(t, read, int64(20), "other partitions are skipped")
		a.region = "Z?rich"
		_, read = a.compare(true, "d-29", "d-40")
		require.EqualValues(t, 31, read, "any ending may have the text")
	}
}

func TestOtherRowsAreSkippedUntilOneHasAnotherKeyEncoding(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	a := newAged(t, plainKey)
	found, err := a.find("d-30")
	require.NoError(t, err)
	require.Len(t, found, 1)

	id := "stray"
	for kafka.Murmur2.Partition([]byte(id), 3) == kafka.Murmur2.Partition([]byte(strconv.Quote(id)), 3) {
		id += "y"
	}
	stray := clitest.Event(id, "PICKED_UP", time.Minute)
	stray.Key = strconv.Quote(id)
	clitest.SendTo(t, a.Address, clitest.UsersInput, stray)
	requireNoticed := func() {
		for range 2 { // the first run may begin before the event is processed
			_, err := a.find("d-30")
			require.ErrorContains(t, err, "1 deliveries were produced with another key encoding")
		}
		require.Contains(t, clitest.Invoke(t, "explain", id, a.Broker, clitest.UsersInputFlag).Stdout, " is counted as PICKED_UP")
	}
	requireNoticed()

	require.Zero(t, a.Stop().Code)
	a.Served = clitest.ServeInstalled(t, a.Address, clitest.UsersInputFlag)
	clitest.SendTo(t, a.Address, clitest.UsersInput, stray) // a duplicate inserts no row, but causes a checkpoint row
	requireNoticed()
}

package reconcile

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

func TestACleanupIsNoDifferenceHoweverItIsSent(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := newPartitionedTable(t)
		for _, id := range []string{"older", "a", "newer"} {
			p.now += int64(time.Minute)
			p.write(t, id, "DELIVERED")
		}
		whole := fmt.Sprintf(`{"id":"a","depot":"east","state":"DELIVERED","at":%q,"__deleted":"true"}`, corrections.Instant(p.rows["a"].OccurredAt))
		forms := []input.Record{{Key: `{"id":"a"}`, Value: []byte(whole)}, {Key: `{"serial":4}`, Value: []byte(whole)}, {Key: `{"id":"a"}`}}
		r := rapid.SampledFrom(forms).Draw(t, "delete")
		r.Timestamp = p.now + int64(time.Minute)
		var out input.Decoded
		p.source.Decode(&r, &out)
		require.Equal(t, input.IsEvent, out.Outcome)
		p.publish(t, &out.Event)
		p.now += int64(time.Hour)
		x := p.export()
		i := slices.IndexFunc(x.rows, func(row corrections.Row) bool { return row.ID() == "a" })
		if rapid.Bool().Draw(t, "the export has the row as removed") {
			x.rows[i].Removed = true
		} else {
			x.rows = slices.Delete(x.rows, i, i+1)
		}

		c := p.comparer(x)
		c.removeMissing = true

		require.Empty(t, c.report(model.Position{}).Differences)
		require.Equal(t, "DELIVERED", p.settings.Lifecycle.Name(p.table.Row("a").Latest.Status))
	})
}

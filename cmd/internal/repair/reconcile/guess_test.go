package reconcile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs"
	"deliverystat/internal/testtier"
)

// A parcel was picked up 30 hours ago and delivered 2 hours ago, and the connector is behind.
func TestTheRealClosingReplacesTheGuessOfACorrection(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := emptyShop(t, epoch+30*hour)
		pickedUp, _ := p.settings.Lifecycle.Lookup("PICKED_UP")
		delivered, _ := p.settings.Lifecycle.Lookup("DELIVERED")
		closing, traffic := codecs.Event{DeliveryID: "a", Status: delivered, OccurredAt: p.now - 2*hour}, codecs.Event{DeliveryID: "traffic", Status: 1, OccurredAt: p.now}
		p.publish(t, &codecs.Event{DeliveryID: "a", Status: pickedUp, OccurredAt: epoch})
		p.publish(t, new(traffic))
		x := &export{at: p.now}
		if x.add(traffic); rapid.Bool().Draw(t, "exported") {
			row := closing
			row.OccurredAt += rapid.SampledFrom([]int64{0, hour}).Draw(t, "rated after")
			x.add(row)
			x.rows[1].Updated = true
		}
		c := p.comparer(x)
		for e := range c.corrections(c.report(codecs.Position{}), &delivered, &codecs.Correction{Kind: codecs.CorrectionReconcile, By: "test", Reason: "test", AsOf: time.Unix(0, p.now)}) {
			p.publish(t, &e)
		}
		require.Equal(t, map[string]counted{"traffic": {status: "CREATED"}}, p.board())

		p.publish(t, &closing)

		require.Equal(t, counted{status: "DELIVERED", closedAt: closing.OccurredAt}, p.board()["a"])
		_, after := p.reconcile(t, x)
		require.Empty(t, after.Differences)
	})
}

func TestAnExportNeedNotHaveAClosedRowThatACleanupHasDeleted(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := emptyShop(t, epoch+10*hour)
		delivered, _ := p.settings.Lifecycle.Lookup("DELIVERED")
		x := &export{at: p.now}
		for i, id := range []string{"kept", "cleaned up", "never existed"} {
			e := codecs.Event{DeliveryID: id, Status: delivered, OccurredAt: epoch + int64(i)*hour}
			if p.publish(t, new(e)); id == "kept" {
				x.add(e)
			}
		}
		p.publish(t, &codecs.Event{DeliveryID: "cleaned up", Status: 1, OccurredAt: epoch + 5*hour, Correction: &codecs.Correction{
			Kind: codecs.CorrectionRemove, By: "Debezium", Reason: "the row was deleted", AsOf: time.Unix(0, p.now), DeletedRow: codecs.DeletedKey,
		}})

		differences := p.comparer(x).report(codecs.Position{}).Differences
		require.Len(t, differences, 1)
		require.Equal(t, "never existed", differences[0].ID)
	})
}

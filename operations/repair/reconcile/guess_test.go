package reconcile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// A parcel was picked up 30 hours ago and delivered 2 hours ago, and the connector is behind.
func TestTheRealClosingReplacesTheGuessOfACorrection(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := emptyShop(t, epoch+30*hour)
		pickedUp, _ := p.settings.Lifecycle.Lookup("PICKED_UP")
		delivered, _ := p.settings.Lifecycle.Lookup("DELIVERED")
		closing, traffic := model.Event{DeliveryID: "a", Status: delivered, OccurredAt: p.now - 2*hour}, model.Event{DeliveryID: "traffic", Status: 1, OccurredAt: p.now}
		p.publish(t, &model.Event{DeliveryID: "a", Status: pickedUp, OccurredAt: epoch})
		p.publish(t, new(traffic))
		x := &export{at: p.now}
		if x.add(traffic); rapid.Bool().Draw(t, "exported") {
			row := closing
			row.OccurredAt += rapid.SampledFrom([]int64{0, hour}).Draw(t, "rated after")
			x.add(row)
			x.rows[1].Updated = true
		}
		c := p.comparer(x)
		for e := range c.corrections(c.report(model.Position{}), &delivered, &model.Correction{Kind: model.CorrectionReconcile, By: "test", Reason: "test", AsOf: time.Unix(0, p.now)}) {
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
			e := model.Event{DeliveryID: id, Status: delivered, OccurredAt: epoch + int64(i)*hour}
			if p.publish(t, new(e)); id == "kept" {
				x.add(e)
			}
		}
		p.publish(t, &model.Event{DeliveryID: "cleaned up", Status: 1, OccurredAt: epoch + 5*hour, Correction: &model.Correction{
			Kind: model.CorrectionRemove, By: "Debezium", Reason: "the row was deleted", AsOf: time.Unix(0, p.now), DeletedRow: model.DeletedKey,
		}})

		differences := p.comparer(x).report(model.Position{}).Differences
		require.Len(t, differences, 1)
		require.Equal(t, "never existed", differences[0].ID)
	})
}

package reconcile

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors"
)

// shopWithLockers has one delivery, which is promised for its second hour. DELIVERING stands for a locker.
func shopWithLockers(t *rapid.T) (p *shop, event func(status string, at int64) model.Event) {
	p = emptyShop(t, epoch+8*hour)
	p.settings.Lifecycle = p.settings.Lifecycle.WithArrivalMarks(model.ArrivalMarks{Successful: "DELIVERING,DELIVERED"})
	p.table = processors.NewReplay(p.settings)
	event = func(status string, at int64) model.Event {
		return model.Event{DeliveryID: "a", Status: p.settings.Lifecycle.Resolve(status), OccurredAt: at, PromisedBy: epoch + 2*hour}
	}
	p.publish(t, new(event("CREATED", epoch)))
	return p, event
}

func (p *shop) punctuality(id string) model.Punctuality {
	row := p.table.Row(id)
	return p.settings.Arrival(row).Punctuality(row.Schedule.Times().FirstPromisedBy)
}

func TestALostArrivalInALockerIsJudgedOnlyByTheTimeOfItsStatus(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p, event := shopWithLockers(t)
		x, want := &export{at: p.now}, model.OnTime
		x.add(event("DELIVERING", epoch+hour))
		if x.rows[0].Updated = rapid.Bool().Draw(t, "updated_at"); x.rows[0].Updated {
			want = model.NotJudged
		}

		p.reconcile(t, x)

		require.Equal(t, x.rows[0].Status, p.table.Row("a").Latest.Status)
		require.Equal(t, want, p.punctuality("a"))
	})
}

func TestAnExportedCollectionDoesNotMoveTheArrival(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p, event := shopWithLockers(t)
		p.publish(t, new(event("DELIVERING", epoch+hour)))
		if !rapid.Bool().Draw(t, "the collection is lost") {
			p.publish(t, new(event("DELIVERED", epoch+rapid.SampledFrom([]int64{3 * hour / 2, 5 * hour}).Draw(t, "collected"))))
		}
		x := &export{at: p.now}
		x.add(event("DELIVERED", epoch+5*hour))
		x.rows[0].ClosedAt = epoch + 5*hour

		p.reconcile(t, x)

		require.Equal(t, model.Arrival{At: epoch + hour}, p.settings.Arrival(p.table.Row("a")))
		require.Equal(t, model.OnTime, p.punctuality("a"))
	})
}

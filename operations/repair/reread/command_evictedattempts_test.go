package reread_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// The misread courier sorts after the right one, so it would win a tie. The ending omits ASSIGNED.
func TestASecondAttemptHasTheCourierThatRereadHasCorrected(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct{ lackCreated, lackAll []string }{
		"Kafka has all events":              {},
		"the first event has expired":       {lackCreated: []string{"orders", "delivery-events"}},
		"only the source still has records": {lackAll: []string{"delivery-events"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const failed = 8 * clitest.Day
			address := clitest.Install(t)
			clitest.Send(t, address, clitest.OldEvent("first", "CREATED", failed+12*time.Hour))
			s := newShopAt(t, address, courierByID)
			send := func(id, status string, expiring []string, records ...clitest.Record) {
				clitest.SendTo(t, s.Address, "orders", records...)
				clitest.Eventually(t, id+" is "+status, func() (string, bool) {
					got := s.DeliveryField(t, id, "status")
					return got, got == status
				})
				for _, topic := range expiring {
					s.deleteAll(topic)
				}
			}
			send("p", "CREATED", c.lackCreated, scan("p", "CREATED", failed+3*time.Hour))
			send("p", "FAILED", c.lackAll,
				ridden("p", "ASSIGNED", failed+2*time.Hour, "rider-18", "Lee"), scan("p", "PICKED_UP", failed+time.Hour), scan("p", "FAILED", failed))
			send("today", "CREATED", nil, scan("today", "CREATED", 10*time.Minute))
			s.remap(courierByName)

			first, second := s.reread(), s.reread()
			send("p", "DELIVERING", nil, scan("p", "DELIVERING", time.Minute))

			require.Contains(t, first.Stdout, "corrected 1 delivery")
			require.Contains(t, second.Stdout, "published 0 events")
			require.Equal(t, "Lee", s.DeliveryField(t, "p", "attributes.courier"))
		})
	}
}

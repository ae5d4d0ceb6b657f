//go:build e2e

package service_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/service/parceltest"
)

const (
	companyWeeks   = 3
	companyPerWeek = 1000
	companyBegan   = 28 * aDay // ago, so that the latest events have arrived too
)

// companyParcels returns the deliveries of a company. Of each 20, about one is cancelled, and two get a second promise.
func companyParcels(random *rand.Rand, reusesIDs bool) (parcels parceltest.Parcels) {
	for n := range companyWeeks * companyPerWeek {
		id := n
		if reusesIDs {
			id %= companyPerWeek
		}
		opened := parceltest.Ago(companyBegan).Add(7 * aDay / companyPerWeek * time.Duration(n)).Add(between(random, 0, time.Hour))
		p := parceltest.New(fmt.Sprint("D-", id), opened.Truncate(time.Second))
		pickup, closing := &p.Events[2], &p.Events[3]
		switch random.IntN(20) {
		case 0:
			closing.Status, p.Line.Outcome, p.Line.ArrivedAt = "CANCELLED", "CANCELLED", time.Time{}
		case 1, 2:
			pickup.PromisedBy = p.Line.PromisedBy.Add(time.Hour)
			p.Line.PromisedBy = pickup.PromisedBy
		}
		parcels = append(parcels, p)
	}
	return parcels
}

// transmit duplicates 3% of the events. It delays 15% by up to six hours, and 1% by one to five days.
func transmit(random *rand.Rand, events parceltest.Events) (sent parceltest.Events) {
	for _, e := range events {
		copies := 1
		if random.IntN(100) < 3 {
			copies = 2
		}
		for range copies {
			switch percent := random.IntN(100); {
			case percent < 1:
				e.Sent = e.At.Add(between(random, aDay, 5*aDay))
			case percent < 16:
				e.Sent = e.At.Add(between(random, 0, 6*time.Hour))
			default:
				e.Sent = e.At
			}
			sent = append(sent, e)
		}
	}
	return sent
}

func between(random *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(random.Int64N(int64(most-least)))
}

func TestACompanyWithLateEventsHasARightReport(t *testing.T) {
	t.Parallel()
	for name, reusesIDs := range map[string]bool{"ordinary": false, "weekly reuse with a protection": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newParcelShop(t)
			if reusesIDs {
				s.Start(protectDelivered(s))
			} else {
				s.Start()
			}
			random := rand.New(rand.NewPCG(1, 1))
			parcels := companyParcels(random, reusesIDs)

			// Each part has about a day, so that evictions happen between the events as they do in real time.
			for part := range slices.Chunk(s.Records(s.Events(), transmit(random, parcels.All())), 600) {
				s.Produce(part...)
				s.Counts()
			}

			wrong := len(s.Report().Wrong(parcels))
			t.Logf("%d of %d deliveries have a wrong column in the report: %.2f%%", wrong, len(parcels), 100*float64(wrong)/float64(len(parcels)))
			s.RequireComplete(parcels)
			require.Zero(t, s.Counts().Live)
		})
	}
}

package processors_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// deliveredBy returns a delivery of the ID a that takes an hour from a time.
func deliveredBy(courier string, at float64) []fakeRecord {
	return []fakeRecord{wire("a", "CREATED", at, "order_id", "order-of-"+courier, courierMember, courier), wire("a", "DELIVERED", at+hour)}
}

func TestAReusedIDKeepsItsEarlierDeliveries(t *testing.T) {
	f := run(t, reportSettings(), append(deliveredBy("Kim", 0), deliveredBy("Lee", 7*day)...)...)
	f.produceWithRestarts(14*day+hour, append(deliveredBy("Ahn", 14*day), wire("a", "ASSIGNED", 0.5*hour, "region", "north"))...)

	require.Equal(t, []string{
		"DELIVERED 0-1 north order-of-Kim Kim", "DELIVERED 168-169 order-of-Lee Lee", "DELIVERED 336-337 order-of-Ahn Ahn",
	}, f.reportOfA())
	require.Nil(t, f.side["a"], "the row has taken the place of the ending")
}

func TestTheValuesOfAnEarlierDeliveryExpireWithoutAFurtherEvent(t *testing.T) {
	f := run(t, reportSettings(), append(deliveredBy("Kim", 0), deliveredBy("Lee", 20*day)...)...)

	f.produceWithRestarts(29*day, wire("b", "CREATED", 29*day))
	require.Contains(t, string(f.side["a"]), "Kim")

	f.produceWithRestarts(32*day, wire("b", "CREATED", 32*day))
	require.NotContains(t, string(f.side["a"]), "Kim")
	require.Contains(t, string(f.side["a"]), "order-of-Lee")
}

func TestARowThatComesBackLacksTheExpiredDeliveries(t *testing.T) {
	f := run(t, reportSettings(), append(deliveredBy("Kim", 0), deliveredBy("Lee", 20*day)...)...)

	f.produceWithRestarts(32*day, wire("a", "CREATED", 32*day))

	require.NotContains(t, string(f.table["a"]), "Kim")
	require.Contains(t, string(f.table["a"]), "order-of-Lee")
}

// Without the closing that has followed it, such an event would become the opening of the next delivery.
func TestADuplicateOfAForgottenDeliveryCancelsNoSummary(t *testing.T) {
	scans := func(at float64) (all []fakeRecord) {
		for i := range 62 {
			all = append(all, wire("a", "DELIVERING", at+1+float64(i)))
		}
		return all
	}
	for name, c := range map[string]struct {
		next, now float64
		scans     bool
	}{
		"it has expired since the next one":  {next: 20 * day, now: 32 * day},
		"it had expired before the next one": {next: 40 * day, now: 43 * day},
		"the next one has too many events":   {next: 7 * day, now: 10 * day, scans: true},
	} {
		f := run(t, reportSettings(), append(deliveredBy("Kim", 0), deliveredBy("Lee", c.next)...)...)
		if c.scans {
			f.produce(scans(c.next)...)
			f.produce(wire("a", "PICKED_UP", c.next+0.5))
		}
		f.produceWithRestarts(c.now, wire("b", "CREATED", c.now))
		published := len(f.summaries()["a"])

		f.produceWithRestarts(c.now, deliveredBy("Kim", 0)...)

		next := fmt.Sprintf("DELIVERED %v-%v order-of-Lee Lee", c.next/hour, c.next/hour+1)
		require.Equal(t, []string{"DELIVERED 0-1 order-of-Kim Kim", next}, f.reportOfA(), name)
		require.Len(t, f.summaries()["a"], published, name)
	}
}

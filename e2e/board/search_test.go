//go:build e2e

package board_test

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestASearchFindsWhatACustomerReadsAloud(t *testing.T) {
	t.Parallel()
	s := startShift(t)
	s.Produce(
		s.RecordWith("ups", "CREATED", -5, trackingField, "1Z999AA0000207"),
		s.RecordWith("6012-3456-7890", "CREATED", -5),
		s.RecordWith("ordered", "CREATED", -5, "order_id", "AB-77-31"),
		s.RecordWith("carried", "CREATED", -5, courierField, "McKay"),
		s.RecordWith("P-20017", "CREATED", -5),
		s.RecordWith("labeled", "CREATED", -5, trackingField, "2001"),
		s.RecordWith("earlier", "DELIVERED", -5, trackingField, "20 01"),
		s.RecordWith("D-801", "CREATED", -5),
		s.RecordWith("D-8010", "CREATED", -5),
		s.RecordWith("D-1-23", "CREATED", -5),
		s.RecordWith("D-12-3", "CREATED", -5))
	s.awaitCounted(t)

	for _, c := range []struct{ typed, listed, opened string }{
		{"1Z 999 AA0 000207", "ups", "ups"},
		{"601234567890", "6012-3456-7890", "6012-3456-7890"},
		{"b 773", "ordered", "ordered"},
		{"mckay", "carried", "carried"},
		{"d 801", "D-801,D-8010", "D-801"},
		{"0207", "ups", "ups"},
		{"#AB-77-31", "ordered", "ordered"},
		{"6012.3456.7890", "6012-3456-7890", "6012-3456-7890"},
		{"d 123", "D-1-23,D-12-3", "false"},
		{"d-12-3", "D-1-23,D-12-3", "D-12-3"},
	} {
		t.Run(c.typed, func(t *testing.T) {
			s.open(t, "kim", "order=id")
			press(t, s.page, "/"+c.typed+"\r")
			waitValue(t, s.page, listedIDs+` + "|" + (`+openID+")", c.listed+"|"+c.opened)
		})
	}
	t.Run("a part of an ID and whole values are in one list", func(t *testing.T) {
		s.open(t, "kim", "order=id")
		press(t, s.page, "/2001\r")
		waitValue(t, s.page, focusedID, "P-20017")
		waitValue(t, s.page, listedIDs+` + "|" + (`+openID+")", "P-20017,labeled,earlier|false")
		s.look(t, "found")
	})
	t.Run("a pasted text is found, and a hyphen alone finds nothing", func(t *testing.T) {
		for _, pasted := range []string{"\uff16\uff10\uff11\uff12-3456-7890", "\u200e6012-3456-7890"} {
			s.open(t, "kim", "find="+url.QueryEscape(pasted))
			waitValue(t, s.page, openID, "6012-3456-7890")
		}
		s.open(t, "kim", "find=-")
		waitText(t, s.page, "list-end", "No delivery has this")
	})
	t.Run("the beginning of a value finds nothing, and a filter stays exact", func(t *testing.T) {
		s.open(t, "kim", "find=1Z999")
		waitText(t, s.page, "list-end", "or at the end of a value, such as a tracking number.")
		s.open(t, "kim", "attr.courier=mckay")
		waitText(t, s.page, "list-end", "No deliveries match.")
	})
	require.Empty(t, s.page.Problems())
}

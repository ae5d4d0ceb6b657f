package proposal_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/model"
)

// proposedFor returns the proposal for native events with more members, its profile, and the first event that it reads.
func proposedFor(t *testing.T, members string, ends ...string) (string, *input.Profile, model.Event) {
	t.Helper()
	events := history(`{"delivery_id":"ID","status":"STATUS","occurred_at":"TIME",`+members+`}`, []string{"CREATED", "PICKED_UP"}, append(ends, "CANCELLED"))
	text := propose(t, events)
	p := requireReads(t, text, events)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	var out input.Decoded
	d.ForSamples().Decode(new((&samples.Record{Value: []byte(events[0])}).AsWritten()), &out)
	return text, p, out.Event
}

func TestSchedulesAreProposed(t *testing.T) {
	for _, c := range []struct{ members, want, comment string }{
		{`"promised_by":"ETA","starts_at":"CREATED"`, "24 10:00 24 09:00", "no profile is needed"},
		{`"promisedAt":"ETA","scheduled_for":"CREATED"`, "24 10:00 24 09:00", "starts_at: scheduled_for"},
		{`"pickup_deadline":"CREATED","dropoff_deadline":"ETA"`, "24 10:00 -", "? Is dropoff_deadline the time by which"},
		{`"pickup":{"deadline":"CREATED"},"window":{"start":"CREATED","end":"ETA"}`, "24 10:00 24 09:00", "promised_by: window.end"},
		{`"promised_by":"2026-12-26"`, "26 23:59 -", "? Promised, start or closing times have no time zone"},
		{`"약속일":"12/26/2026","권역":"서울"`, "26 14:59 -", "dates: month-first"},
		{`"eta":"ETA"`, "- -", "add promised_by: eta"},
		{`"amount_due":12900,"promise":"handle with care"`, "- -", "no profile is needed"},
	} {
		text, _, e := proposedFor(t, c.members, "DELIVERED")
		var got []string
		for _, at := range []int64{e.PromisedBy, e.StartsAt} {
			got = append(got, map[bool]string{true: "-", false: time.Unix(0, at).UTC().Format("02 15:04")}[at == 0])
		}
		require.Equal(t, c.want, strings.Join(got, " "), text)
		require.Contains(t, text, c.comment)
	}
}

func TestTheDimensionsOfParcelsAreMappedAndLabeled(t *testing.T) {
	text, p, e := proposedFor(t, `"warehouse":"w-SHOP","country":"c-SHOP","courier":"k-SHOP","size":"s-SHOP"`, "DELIVERED")

	require.Equal(t, [model.NumDimensions]string{model.StoreID: "w-0", model.Region: "c-0", model.Service: "k-0"}, e.Dimensions, text)
	require.Equal(t, map[string]map[string]string{
		"store_id": {"en": "Warehouse", "ko": "창고"}, "region": {"en": "Country", "ko": "국가"}, "service": {"en": "Courier", "ko": "배송사"},
	}, p.DimensionLabels())
	require.Contains(t, text, "# Not mapped: size (3 values).")
}

func TestSuccessfulOutcomesAreProposed(t *testing.T) {
	text, _, _ := proposedFor(t, `"region":"seoul"`, "dropped_off", "signed", "lost")
	for status, marks := range map[string]string{"DROPPED_OFF": ", successful: true", "SIGNED": ", successful: true", "LOST": "", "CANCELLED": ""} {
		require.Contains(t, text, fmt.Sprintf("{name: %s, terminal: true%s}", status, marks))
	}
	require.Regexp(t, `\? .* signed .* set successful: false`, text)
}

func TestDuplicatesDoNotMakeAnEventIDTheDeliveryID(t *testing.T) {
	var events []string
	for i := range 300 {
		event := fmt.Sprintf(`{"meta":{"id":"e%d","at":"2026-12-24T09:%02d:00Z"},"job":{"ref":"F-%d","state":%q}}`, i, i%3, i/3, []string{"created", "assigned", "delivered"}[i%3])
		if events = append(events, event); i%10 == 0 {
			events = append(events, event)
		}
	}
	require.Contains(t, propose(t, events), "delivery_id: job.ref\n")
}

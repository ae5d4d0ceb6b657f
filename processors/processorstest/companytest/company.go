// Package companytest simulates two ordinary companies: the records of their topics, and the rows of their databases.
// The expected results come from what has happened in the simulation, and from no counting code. The package does no
// I/O and reads no clock.
package companytest

import (
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // the machine may have no zones
)

// Company describes a business and its event format.
type Company struct {
	Name          string
	Zone          *time.Location
	Opens, Closes time.Duration // times of day between which deliveries begin
	DaysOff       []time.Weekday

	// From the midnight NewHoursFrom, the company closes EarlierBy before Closes.
	NewHoursFrom time.Time
	EarlierBy    time.Duration

	// The names in the counts. Live is in the order of the steps, and the first terminal status is the successful one.
	Live, Terminal []string
	Regions        []string

	paths        string // the section event of the profile
	idFormat     string // takes the date and a number
	unloaded     string // the status that a truck's scan sets, or ""
	routes       []route
	waits        map[string][2]time.Duration // the shortest and the longest usual time, by status
	restsAtNight bool                        // otherwise deliveries that are under way are finished after closing
	lateBy       time.Duration               // the longest delay of a late or repeated event
	promise      func(c *Company, created time.Time) time.Time
	word         func(status string) string
	encode       func(c *Company, d *Delivery, step Step, eventID uint64) []byte
}

// route is a sequence of statuses, and how many of 100 deliveries follow it.
type route struct {
	percent  int
	statuses string
}

// Meals delivers within about an hour, on every day from 10:00 to 23:00 in Berlin.
func Meals() *Company {
	const m = time.Minute
	return &Company{
		Name: "meals", Zone: zone("Europe/Berlin"), Opens: 10 * time.Hour, Closes: 23 * time.Hour,
		Live:     []string{"PLACED", "ACCEPTED", "COOKING", "WITH_RIDER"},
		Terminal: []string{"HANDED_OVER", "REJECTED", "CANCELLED_BY_GUEST"},
		Regions:  []string{"Mitte", "Kreuzberg", "Neukölln", "Pankow", "Spandau"},
		paths: "delivery_id: order.id, status: order.state, occurred_at: timestamp, event_id: eventId, " +
			"region: order.address.district, store_id: order.restaurant.id, promised_by: order.promisedAt",
		idFormat: "M-%s-%05d",
		routes: []route{
			{94, "PLACED ACCEPTED COOKING WITH_RIDER HANDED_OVER"},
			{3, "PLACED REJECTED"},
			{3, "PLACED ACCEPTED CANCELLED_BY_GUEST"},
		},
		waits: map[string][2]time.Duration{
			"PLACED": {m / 3, 3 * m}, "ACCEPTED": {m, 8 * m}, "COOKING": {8 * m, 25 * m}, "WITH_RIDER": {6 * m, 35 * m},
		},
		lateBy:  5 * m,
		promise: func(_ *Company, created time.Time) time.Time { return created.Add(55 * m) },
		word:    strings.ToLower,
		encode:  encodeMeal,
	}
}

func encodeMeal(c *Company, d *Delivery, step Step, eventID uint64) []byte {
	return fmt.Appendf(nil, `{"eventId":"%016x","timestamp":%d,"order":{"id":"%s","state":"%s","promisedAt":"%s",`+
		`"restaurant":{"id":"%s"},"address":{"country":"DE","district":"%s"},"total":{"amount":%.2f,"currency":"EUR"}}}`,
		eventID, step.At.UnixMilli(), d.ID, c.Word(step.Status), d.PromisedBy.UTC().Format(time.RFC3339),
		d.Store, d.Region, d.price)
}

// Parcels scans a parcel about every ten hours, from Monday to Friday between 06:00 and 22:00 in Sydney.
func Parcels() *Company {
	const h = time.Hour
	const toTheDoor = "LABEL_PRINTED COLLECTED AT_DEPOT LINEHAUL OUT_FOR_DELIVERY "
	return &Company{
		Name: "parcels", Zone: zone("Australia/Sydney"), Opens: 6 * h, Closes: 22 * h,
		DaysOff:  []time.Weekday{time.Saturday, time.Sunday},
		Live:     strings.Fields(toTheDoor + "CARD_LEFT"),
		Terminal: []string{"DELIVERED", "RETURNED_TO_SENDER", "VOIDED"},
		Regions:  []string{"NSW", "VIC", "QLD", "WA", "SA", "TAS"},
		paths: "delivery_id: parcel.tracking_number, status: scan.code, occurred_at: scan.scanned_at, " +
			"event_id: message_id, region: parcel.destination.state, store_id: parcel.merchant_id, " +
			"promised_by: parcel.deliver_by",
		idFormat: "PX%s%06dAU",
		unloaded: "AT_DEPOT",
		routes: []route{
			{78, toTheDoor + "DELIVERED"},
			{12, "LABEL_PRINTED COLLECTED AT_DEPOT OUT_FOR_DELIVERY DELIVERED"},
			{6, toTheDoor + "CARD_LEFT OUT_FOR_DELIVERY DELIVERED"},
			{2, toTheDoor + "CARD_LEFT RETURNED_TO_SENDER"},
			{2, "LABEL_PRINTED VOIDED"},
		},
		waits: map[string][2]time.Duration{
			"LABEL_PRINTED": {6 * h, 12 * h}, "COLLECTED": {7 * h, 13 * h}, "AT_DEPOT": {7 * h, 13 * h},
			"LINEHAUL": {8 * h, 14 * h}, "OUT_FOR_DELIVERY": {3 * h, 9 * h}, "CARD_LEFT": {10 * h, 20 * h},
		},
		restsAtNight: true,
		lateBy:       12 * h,
		promise:      thirdWorkingDay,
		word:         strings.ToUpper,
		encode:       encodeParcel,
	}
}

func thirdWorkingDay(c *Company, at time.Time) time.Time {
	for range 3 {
		at = c.nextOpening(at)
	}
	return c.timeOn(at, 18*time.Hour)
}

func encodeParcel(c *Company, d *Delivery, step Step, eventID uint64) []byte {
	return fmt.Appendf(nil, `{"message_id":"%016x","scan":{"code":"%s","scanned_at":"%s"},"parcel":{"tracking_number":"%s",`+
		`"merchant_id":"%s","deliver_by":"%s","postage":%.2f,"destination":{"country":"AU","state":"%s"}}}`,
		eventID, c.Word(step.Status), step.At.Format(time.RFC3339), d.ID,
		d.Store, d.PromisedBy.Format(time.RFC3339), d.price, d.Region)
}

// Word returns a status as the company's events and database spell it.
func (c *Company) Word(status string) string { return c.word(status) }

// Profile returns the right profile as YAML, for tests that do not start from a proposal.
func (c *Company) Profile() string {
	var text strings.Builder
	fmt.Fprintf(&text, "name: %s\nevent: {%s}\nlifecycle:\n", c.Name, c.paths)
	for _, name := range c.Live {
		fmt.Fprintf(&text, "  - {name: %s}\n", name)
	}
	for i, name := range c.Terminal {
		fmt.Fprintf(&text, "  - {name: %s, terminal: true, successful: %t}\n", name, i == 0)
	}
	return text.String()
}

func zone(name string) *time.Location {
	location, err := time.LoadLocation(name)
	if err != nil {
		panic(err)
	}
	return location
}

package input_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func TestSuccessfulStatusesAndReturns(t *testing.T) {
	t.Parallel()
	const (
		own      = "lifecycle: [{name: NEW}, {name: DONE, terminal: true}, {name: NOT_HOME, terminal: true}, {name: RETURN_TO_SENDER, terminal: true}, "
		builtins = "RETURNING,RETURNED"
		pickup   = "AVAILABLE_FOR_PICKUP,DELIVERED"
	)
	for _, c := range []struct{ text, successful, returns string }{
		{"extends: built-in", "DELIVERED", builtins},
		{"extends: korean", "DELIVERED", builtins},
		{"extends: uber-direct", "DELIVERED", builtins},
		{"extends: easypost-v2", pickup, "RETURN_TO_SENDER"},
		{"extends: aftership-v2", pickup, ""},
		{"extends: aftership-v3", pickup, builtins},
		{"extends: aftership-v4", pickup, builtins},
		{"extends: easypost-v2\nsuccessful: [DELIVERED]", "DELIVERED", "RETURN_TO_SENDER"},
		{"successful: [RETURNED]", "RETURNED", "RETURNING"},
		{"successful: [DELIVERING]", "DELIVERING,DELIVERED", builtins},
		{"returns: [FAILED]", "DELIVERED", "FAILED"},
		{"returns: []", "DELIVERED", ""},
		{own + "{name: GONE, terminal: true}]", "DONE,GONE", "RETURN_TO_SENDER"},
		{own + "{name: GONE, terminal: true, successful: true}]", "GONE", "RETURN_TO_SENDER"},
		{own + "{name: GONE, terminal: true, successful: false}]", "DONE", "RETURN_TO_SENDER"},
		{own + "{name: GONE, terminal: true}]\nreturns: [GONE]", "DONE", "GONE"},
		{own + "{name: IN_LOCKER, successful: true}]", "DONE,IN_LOCKER", "RETURN_TO_SENDER"},
		{own + "{name: IN_LOCKER}]\nsuccessful: [IN_LOCKER]", "DONE,IN_LOCKER", "RETURN_TO_SENDER"},
		{own + "{name: RTO_INITIATED}, {name: RTS}, {name: DELIVERED_TO_SENDER, terminal: true}]", "DONE", "RETURN_TO_SENDER,RTO_INITIATED,RTS,DELIVERED_TO_SENDER"},
		{own + "{name: RETURNED_TO_DEPOT}, {name: RETURN_REQUESTED}, {name: IN_CARTON}, {name: SORTS}]", "DONE", "RETURN_TO_SENDER"},
		{"lifecycle: [{name: GONE, terminal: true, successful: false}]", "", ""},
	} {
		got := profile(t, "name: mine\n"+c.text).Lifecycle().ArrivalMarks()

		require.Equal(t, model.ArrivalMarks{Successful: c.successful, Returns: c.returns}, got, c.text)
	}
}

func TestInvalidSuccessfulStatusesAndReturns(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"successful: [IN_LOCKER]": "line 2: successful lists IN_LOCKER, which is not a status of the lifecycle",
		"returns: [BACK]":         "line 2: returns lists BACK, which is not a status of the lifecycle",
		"returns: [DELIVERED]":    "line 2: returns lists DELIVERED, which is successful: a status cannot be both",
	} {
		_, err := input.ParseProfile([]byte("name: mine\n" + text))

		require.EqualError(t, err, want)
	}
}

func TestAfterShipsReturnedAndLostParcelsEnd(t *testing.T) {
	t.Parallel()
	p := builtin(t, "aftership-v4")
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	for tags, want := range map[string]string{
		`"tag":"Exception","subtag":"Exception_004"`:                   "EXCEPTION live",
		`"tag":"Exception","subtag":"Exception_010"`:                   "RETURNING live",
		`"tag":"Exception","subtag":"Exception_011"`:                   "RETURNED terminal",
		`"tag":"Exception","subtag":"Exception_013"`:                   "LOST terminal",
		`"tag":"AvailableForPickup","subtag":"AvailableForPickup_001"`: "AVAILABLE_FOR_PICKUP live",
		`"tag":"Delivered","subtag":"Delivered_002"`:                   "DELIVERED terminal",
		`"tag":"InTransit","subtag":null`:                              "IN_TRANSIT live",
		`"tag":"Pending"`:                                              "PENDING live",

		`"tag":"Delivered","subtag":"Delivered_001","return_to_sender":false`: "DELIVERED terminal",
		`"tag":"Delivered","subtag":"Delivered_001","return_to_sender":true`:  "RETURNED terminal",
		`"tag":"Delivered","subtag":"Delivered_002","return_to_sender":true`:  "RETURNED terminal",
		`"tag":"Delivered","subtag":"Delivered_003","return_to_sender":true`:  "RETURNED terminal",
		`"tag":"Delivered","subtag":"Delivered_004","return_to_sender":true`:  "RETURNED terminal",
		`"tag":"Delivered","subtag":"Delivered_005","return_to_sender":true`:  "RETURNED terminal",
		`"tag":"Exception","subtag":"Exception_013","return_to_sender":true`:  "LOST terminal",
		`"tag":"InTransit","subtag":"InTransit_003","return_to_sender":true`:  "IN_TRANSIT live",

		`"tag":"AvailableForPickup","subtag":"AvailableForPickup_001","return_to_sender":true`: "RETURNING live",
	} {
		var out input.Decoded
		d.Decode(&input.Record{Key: "P", Value: fmt.Appendf(nil, `{"event":"tracking_update","ts":1798074000,"msg":{"id":"P",%s}}`, tags)}, &out)

		require.Equal(t, input.IsEvent, out.Outcome, tags)
		l := p.Lifecycle()
		require.Equal(t, want, l.Name(out.Event.Status)+map[bool]string{false: " live", true: " terminal"}[l.Terminal(out.Event.Status)])
	}
}

func TestAnOutdatedProfileNamesTheCurrentOne(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"aftership": "aftership-v4", "aftership-v2": "aftership-v4", "aftership-v3": "aftership-v4", "aftership-v4": "",
		"easypost": "easypost-v2", "easypost-v2": "", "uber-direct": "",
	} {
		for _, p := range []*input.Profile{builtin(t, name), profile(t, "name: mine\nextends: "+name)} {
			outdated, is := p.Outdated()

			require.Equal(t, want != "", is, name)
			require.Equal(t, want, outdated.Current, name)
		}
	}
}

package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func shopsLifecycle(t *testing.T, more string) *model.Lifecycle {
	t.Helper()
	p, err := input.ParseProfile([]byte("name: shop\nlifecycle: [{name: PLACED}, {name: IN_LOCKER}, " + more +
		"{name: PICKED_UP, terminal: true}, {name: DONE, terminal: true}]\naliases: {new: PLACED}\n"))
	require.NoError(t, err)
	return p.Lifecycle()
}

func TestTheProfileOfASourceMapsToTheStatusesOfTheDeployment(t *testing.T) {
	deployment := shopsLifecycle(t, "{name: IN_TRANSIT}, ")
	const paths = "\nevent: {delivery_id: id, status: scan, occurred_at: at}"
	for name, c := range map[string]struct{ text, sent, want string }{
		"an alias":                          {"aliases: {LKR_IN: IN_LOCKER}", "LKR_IN", "IN_LOCKER"},
		"another spelling of the alias":     {"aliases: {LKR_IN: IN_LOCKER}", "lkr-in", "IN_LOCKER"},
		"a status without an alias":         {"aliases: {LKR_IN: IN_LOCKER}", "DONE", "DONE"},
		"the name of a built-in status":     {"aliases: {DELIVERED: DONE}", "DELIVERED", "DONE"},
		"a status that is a built-in alias": {"aliases: {HUB: IN_TRANSIT}", "HUB", "IN_TRANSIT"},
		"that status in another spelling":   {"aliases: {in_transit: IN_TRANSIT}", "in_transit", "IN_TRANSIT"},
		"beside a lifecycle":                {"lifecycle: [{name: PLACED}]\naliases: {POD: DONE}", "POD", "DONE"},
		"beside an extended profile":        {"extends: korean\naliases: {배달완료: DONE}", "배달완료", "DONE"},
		"a status that it lacks":            {"aliases: {POD: DELIVERED}", "POD", "UNKNOWN"},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := input.ParseSourceProfile([]byte("name: carrier\n"+c.text+paths), deployment)
			require.NoError(t, err)
			d, err := p.NewSourceDecoder(input.FormatAuto, deployment)
			require.NoError(t, err)
			var got input.Decoded
			d.AnyKey().Decode(&input.Record{Value: []byte(`{"id":"A","scan":"` + c.sent + `","at":"2027-01-05T10:00:00Z"}`)}, &got)
			require.Equal(t, input.IsEvent, got.Outcome)
			require.Equal(t, c.want, deployment.Name(got.Event.Status))
		})
	}
}

func TestWhatTheProfileOfASourceMayName(t *testing.T) {
	for text, want := range map[string]string{
		"event: {deleted: DONE}":                 "",
		"event: {closed_at: {PICKED_UP: taken}}": "",
		"event: {closed_at: {IN_LOCKER: at}}":    "closed_at names IN_LOCKER, which is not a terminal status",
		"event: {deleted: GONE}":                 "deleted maps to GONE, which is not a status",
		"aliases: {LKR_IN: IN_LOKER}":            "alias LKR_IN maps to IN_LOKER, which is not a status",
		"aliases: {PICKED_UP: IN_LOCKER}":        "alias PICKED_UP of IN_LOCKER is the name of a status",
	} {
		_, err := input.ParseSourceProfile([]byte("name: carrier\n"+text), shopsLifecycle(t, ""))
		if want == "" {
			require.NoError(t, err, text)
		} else {
			require.ErrorContains(t, err, want)
		}
	}
}

func TestTheReadingOfASourceDoesNotDependOnStatusesThatItDoesNotName(t *testing.T) {
	version := func(text string, deployment *model.Lifecycle) string {
		p, err := input.ParseSourceProfile([]byte(text), deployment)
		require.NoError(t, err)
		return p.Lifecycle().Version()
	}
	const own = "name: carrier\naliases: {LKR_IN: IN_LOCKER}"
	require.Equal(t, version(own, shopsLifecycle(t, "")), version(own, shopsLifecycle(t, "{name: PACKED}, ")))

	for _, text := range []string{"name: carrier\naliases: {POD: DELIVERED}", own + "\nlifecycle: [{name: IN_LOCKER}]"} {
		alone, err := input.ParseProfile([]byte(text))
		require.NoError(t, err)
		require.Equal(t, alone.Lifecycle().Version(), version(text, shopsLifecycle(t, "")), "a profile that is valid alone")
	}
}

func TestAnAliasThatTheDeploymentOverrulesGetsAWarning(t *testing.T) {
	deployment := shopsLifecycle(t, "")
	p, err := input.ParseSourceProfile([]byte("name: carrier\naliases: {new: IN_LOCKER, LKR_IN: IN_LOCKER}"), deployment)
	require.NoError(t, err)
	require.Equal(t, []string{"alias new has no effect, because --profile counts that name as PLACED"}, p.SourceWarnings(deployment))
}

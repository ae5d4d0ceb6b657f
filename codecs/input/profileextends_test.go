package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func TestAProfileExtendsABuiltInOne(t *testing.T) {
	korean := profile(t, `
name: mine
extends: korean
aliases: {도착: DELIVERED, 접수: ASSIGNED}
event: {delivery_id: no, status: state, occurred_at: at, zone: Asia/Seoul}
`)
	l := korean.Lifecycle()
	for sent, want := range map[string]string{"배달완료": "DELIVERED", "도착": "DELIVERED", "접수": "ASSIGNED", "배달생성": "CREATED", "IN_TRANSIT": "DELIVERING"} {
		status, ok := l.Parse(sent)
		require.True(t, ok, sent)
		require.Equal(t, want, l.Name(status), sent)
	}

	uber := profile(t, "name: mine\nextends: uber-direct\nevent: {region: area, only: {kind: [event.other]}}\n")
	d, err := uber.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	var out input.Decoded
	d.Decode(record("D-1", []byte(`{"kind":"event.other","delivery_id":"D-1","status":"pickup","created":1796032800,"area":"seoul"}`)), &out)
	require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
	require.Equal(t, "ASSIGNED", uber.Lifecycle().Name(out.Event.Status))
	require.Equal(t, "seoul", out.Event.Dimensions[model.Region])

	same := profile(t, "name: mine\nextends: easypost\n")
	base := builtin(t, "easypost")
	require.Equal(t, base.Lifecycle().Version(), same.Lifecycle().Version())
	require.Equal(t, base.Describe()[1:], same.Describe()[1:])

	fewer := profile(t, "name: mine\nextends: easypost\nlifecycle: [{name: IN_TRANSIT}, {name: DELIVERED, terminal: true}]\n")
	require.Equal(t, 4, fewer.Lifecycle().Len())
	status, ok := fewer.Lifecycle().Parse("in_transit")
	require.True(t, ok)
	require.Equal(t, "IN_TRANSIT", fewer.Lifecycle().Name(status))

	_, err = input.ParseProfile([]byte("name: x\nextends: doordash\naliases: {a: CREATED}\n"))
	require.EqualError(t, err, `line 2: extends "doordash", which is not one of the built-in profiles built-in, aftership-v4, easypost-v2, korean, uber-direct`)
}

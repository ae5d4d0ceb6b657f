package model_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/model"
)

const definedProfile = `name: acme
extends: korean
lifecycle:
  - {name: NEW, labels: {en: New}}
  - {name: DELIVERED, terminal: true, final: true}
aliases: {"a: b": NEW}
event:
  delivery_id: &id [data.id, $key]  # a comment
  order_id: *id
  status: state
  occurred_at: {date: day, time: clock}
  zone: "+09:00"
  deleted: DELIVERED
  except:
    state: [ping, null, "null", 1.0, true]
`

func requireSameDecoder(t *testing.T, p *input.Profile) {
	t.Helper()
	want, err := p.NewDecoder(input.FormatOutbox)
	require.NoError(t, err)

	got, err := input.ParseDefinition(want.Definition())

	require.NoError(t, err)
	require.Equal(t, input.FormatOutbox, got.Format())
	require.Equal(t, want.Lifecycle().Version(), got.Lifecycle().Version())
	require.Equal(t, want.Mapping(), got.Mapping(), "%s", want.Definition())
}

func TestADefinitionRestoresEveryBuiltinProfile(t *testing.T) {
	for _, name := range input.ReleasedProfiles() {
		p, _ := input.BuiltinProfile(name)
		requireSameDecoder(t, p)
		if name != input.BuiltinProfileName {
			p, err := input.ParseProfile([]byte("name: p\nextends: " + name + "\nevent: {zone: Asia/Seoul}"))
			require.NoError(t, err)
			requireSameDecoder(t, p)
		}
	}
}

func TestADefinitionKeepsSynonymsButNoComments(t *testing.T) {
	p, err := input.ParseProfile([]byte(definedProfile))
	require.NoError(t, err)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)

	restored, err := input.ParseDefinition(d.Definition())

	require.NoError(t, err)
	require.NotContains(t, string(d.Definition()), "comment")
	l := restored.Lifecycle()
	require.Equal(t, "DELIVERED", l.Name(l.Resolve("배송 완료")))
}

func FuzzDefinition(f *testing.F) {
	f.Add([]byte(definedProfile))
	f.Add([]byte(`{"lifecycle":"built-in","extends":"korean","event":"zone: Z"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		_, _ = input.ParseDefinition(text)
		if p, err := input.ParseProfile(text); err == nil {
			requireSameDecoder(t, p)
		}
	})
}

func TestTheSettingsLogKeepsTheLast32Changes(t *testing.T) {
	var entries []model.NumberedSettings
	for n := range int64(40) {
		entries = append(entries, model.NumberedSettings{
			Number: n + 1, From: 1000 * n, Values: []model.Setting{{Name: "allowed-lateness", Value: fmt.Sprint(n, "h")}},
			Profile: json.RawMessage(`{"event":"` + strings.Repeat("path.", 100) + `"}`),
		})
	}
	saved := stored.AppendCheckpointRow(nil, &model.CheckpointRow{Settings: entries[39].Values, SettingsLog: model.NewSettingsLog(entries)})

	row, err := stored.ReadCheckpointRow(saved)
	require.NoError(t, err)
	got, err := row.NumberedSettings()

	require.NoError(t, err)
	require.Equal(t, entries[8:], got)
	require.Less(t, len(saved), 1000)
}

func TestAnInvalidSettingsLogIsAnError(t *testing.T) {
	_, err := (&model.CheckpointRow{SettingsLog: "\xff"}).NumberedSettings()
	require.Error(t, err)
}

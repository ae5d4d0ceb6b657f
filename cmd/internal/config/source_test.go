package config_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/input"
)

// The input of a deployment with sources holds native events; each source is
// read as its profile says, and without one as that of the deployment says.
func TestSourcesAreReadByTheirProfiles(t *testing.T) {
	s := &config.Serve{
		Naming:   config.Naming{KeyPartitioner: "murmur2"},
		Format:   config.Format{EventsFormat: input.FormatAuto, Profile: "easypost"},
		Sourcing: config.Sourcing{Sources: []string{"parcels", "meals=uber-direct", "old=built-in"}},
	}
	sources := s.SourceList()
	require.Equal(t, []config.Source{{Topic: "parcels"}, {Topic: "meals", Profile: "uber-direct"}, {Topic: "old", Profile: "built-in"}}, sources)
	decoder, err := s.Decoder()
	require.NoError(t, err)
	parcels, err := s.SourceDecoder(sources[0])
	require.NoError(t, err)
	meals, err := s.SourceDecoder(sources[1])
	require.NoError(t, err)
	old, err := s.SourceDecoder(sources[2]) // the input of before, where it was filled from sources too
	require.NoError(t, err)
	decode := func(d *input.Decoder, value string) (id, status, raw string) {
		var out input.Decoded
		d.Decode(&input.Record{Key: "any", Value: []byte(value)}, &out)
		if out.Outcome != input.IsEvent {
			return out.Detail, "", ""
		}
		return out.Event.DeliveryID, s.Lifecycle().Name(out.Event.Status), out.Event.RawStatus
	}
	require.Empty(t, decoder.Mapping())
	for _, test := range []struct {
		decoder         *input.Decoder
		value           string
		id, status, raw string
	}{
		{decoder, `{"delivery_id":"any","status":"in_transit","occurred_at":1796000400}`, "any", "IN_TRANSIT", "in_transit"},
		{old, `{"delivery_id":"any","status":"IN_TRANSIT","occurred_at":1796000400}`, "any", "IN_TRANSIT", ""},
		{parcels, `{"result":{"id":"trk_1","status":"in_transit","updated_at":"2024-04-26T19:22:46Z"}}`, "trk_1", "IN_TRANSIT", "in_transit"},
		{meals, `{"delivery_id":"del_1","status":"canceled","created":"2024-07-06T05:12:44Z"}`, "del_1", "CANCELLED", ""},
		{meals, `{"delivery_id":"del_1","status":"pickup","created":"2024-07-06T05:12:44Z"}`, "del_1", "UNKNOWN", "pickup"},
		{meals, `{"kind":"event.delivery_status","delivery_id":"del_1","result":{"status":"in_transit"}}`, "status is missing: the profile expects it at status", "", ""},
	} {
		id, status, raw := decode(test.decoder, test.value)
		require.Equal(t, [3]string{test.id, test.status, test.raw}, [3]string{id, status, raw}, test.value)
	}

	for format, want := range map[string]string{
		input.FormatChange: input.FormatAuto, input.FormatCloudEvents: input.FormatAuto, input.FormatOutbox: input.FormatOutbox,
	} {
		s.EventsFormat = format
		decoder, err = s.Decoder()
		require.NoError(t, err)
		id, status, _ := decode(decoder, `{"delivery_id":"any","status":"in_transit","occurred_at":1796000400}`)
		require.Equal(t, [3]string{want, "any", "IN_TRANSIT"}, [3]string{decoder.Format(), id, status}, format)
	}

	s.Sources = nil
	alone, err := s.Decoder()
	require.NoError(t, err)
	require.NotEmpty(t, alone.Mapping())
	_, err = s.SourceDecoder(config.Source{Topic: "x", Profile: "nope"})
	require.ErrorContains(t, err, `"nope" is neither a built-in profile`)
}

func TestTheSourcesHashCoversTopicsAndTheirProfiles(t *testing.T) {
	hash := func(sources ...string) uint64 {
		s := &config.Serve{Format: config.Format{EventsFormat: input.FormatAuto, Profile: "built-in"}, Sourcing: config.Sourcing{Sources: sources}}
		h, err := s.SourcesHash()
		require.NoError(t, err)
		return h
	}
	profile := func(text string) string {
		path := filepath.Join(t.TempDir(), "profile.yaml")
		require.NoError(t, os.WriteFile(path, []byte("name: p\n"+text), 0o600))
		return "a=" + path
	}
	require.Equal(t, hash("a", "b"), hash("b", "a"))
	require.Equal(t, hash(profile("event: {zone: Asia/Seoul}")), hash(profile("# elsewhere\nevent:\n  zone: Asia/Seoul\n")))
	different := map[uint64]bool{0: true}
	for _, sources := range [][]string{
		nil,
		{"a"},
		{"a", "b"},
		{"a=easypost"},
		{profile("event: {zone: Asia/Seoul}")},
		{profile("event: {zone: Asia/Tokyo}")},
		{profile("event: {only: {status: [CREATED]}}")},
		{profile("event: {only: {status: [CREATED, DELIVERED]}}")},
	} {
		require.False(t, different[hash(sources...)], sources)
		different[hash(sources...)] = true
	}
}

// A pipe can be read only once, and a file may change while a replica starts.
func TestEachProfileIsReadOnce(t *testing.T) {
	write := func(name string) string {
		file := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.WriteFile(file, []byte("name: test\nevent:\n  region: city\n"), 0o600))
		return file
	}
	main, own := write("main.yaml"), write("own.yaml")
	s := &config.Serve{
		Format:   config.Format{EventsFormat: input.FormatAuto, Profile: main},
		Sourcing: config.Sourcing{Sources: []string{"parcels", "meals=" + own}},
	}
	_, err := s.SourceDecoders()
	require.NoError(t, err)
	want, err := s.SourcesHash()
	require.NoError(t, err)
	require.NoError(t, os.Remove(main))
	require.NoError(t, os.WriteFile(own, []byte("name: test\nevent:\n  region: town\n"), 0o600))

	copied := *s
	got, err := copied.SourcesHash()

	require.NoError(t, err)
	require.Equal(t, want, got)
}

func TestABrokenProfileCausesNoFalseProblemWithItsStatuses(t *testing.T) {
	profile := file(t, "name: kiwi\nlifecycle:\n  - {name: BOOKED, aliases: [new]}\n  - {name: DONE, terminal: true}\n")

	_, err := parseServe("--profile="+profile, "--stuck-after=BOOKED=1h")

	var usage *config.UsageError
	require.ErrorAs(t, err, &usage)
	require.Len(t, usage.Problems, 1)
	require.Regexp(t, "^--profile: .*aliases", usage.Problems[0])
}

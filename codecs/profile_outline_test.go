package codecs_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

func outlined(t *testing.T, text string) *codecs.Profile {
	t.Helper()
	p, err := codecs.ParseProfile([]byte("name: mine\n" + text))
	require.NoError(t, err)
	return p
}

func TestChangesOfALifecycle(t *testing.T) {
	const statuses = "lifecycle: [{name: A}, {name: B}, {name: Z, terminal: true}]\n"
	was := outlined(t, statuses+"aliases: {x: A}").Lifecycle()
	for _, tt := range []struct {
		profile, want string
		fromHash      bool
	}{
		{
			"lifecycle: [{name: A}, {name: H}, {name: B}, {name: Z, terminal: true}, {name: L, terminal: true}]\naliases: {x: A, w: B, v: H}",
			`live status H added, alias of B "w" added, terminal status L added`, true,
		},
		{"lifecycle: [{name: A}, {name: Z, terminal: true}]", `alias of A "x" removed, status B removed`, false},
		{"lifecycle: [{name: B}, {name: A}, {name: Z}]\naliases: {x: A}", "status Z is now live, order changed from [A B Z] to [B A Z]", false},
	} {
		is := outlined(t, tt.profile).Lifecycle()
		require.Equal(t, tt.want, is.ChangesSince(was.Version(), was.Outline()))
		if !tt.fromHash {
			tt.want = "the table has only its hash"
		}
		require.Contains(t, is.ChangesSince(was.Version(), ""), tt.want)
	}

	builtin := codecs.BuiltinLifecycle()
	require.Empty(t, builtin.Outline())
	require.Contains(t, was.ChangesSince(builtin.Version(), ""), "status CREATED removed")

	long := statuses + "aliases: {" + strings.Repeat("a", 255) + ": A, " + strings.Repeat("b", 255) + ": B"
	was = outlined(t, long+"}").Lifecycle()
	require.Less(t, len(was.Outline()), 30)
	require.Equal(t, "aliases of B changed", outlined(t, long+", c: B}").Lifecycle().ChangesSince(was.Version(), was.Outline()))
}

func TestChangesOfAMapping(t *testing.T) {
	was, err := outlined(t, "event: {delivery_id: id, status: state, occurred_at: at}").NewDecoder(codecs.FormatAuto)
	require.NoError(t, err)
	is, err := outlined(t, "event: {delivery_id: id, status: phase, occurred_at: at}").NewDecoder(codecs.FormatAuto)
	require.NoError(t, err)
	require.Equal(t, `"status at state" removed, "status at phase" added`, is.ChangesSince(was.Mapping(), was.Outline()))
	require.Contains(t, is.ChangesSince(was.Mapping(), ""), "the table has only its hash")
}

func FuzzLifecycleOutline(f *testing.F) {
	f.Add("CREATED\tnew\nDELIVERED!\t\x01abc\n\n!")
	l := codecs.BuiltinLifecycle()
	f.Fuzz(func(t *testing.T, outline string) {
		require.Contains(t, l.ChangesSince("", outline+"\nGONE"), "status GONE removed")
	})
}

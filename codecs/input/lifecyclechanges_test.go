package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChangesOfALifecycle(t *testing.T) {
	was := profile(t, "name: mine\nlifecycle: [{name: A}, {name: B}, {name: Z, terminal: true}]\naliases: {x: A}").Lifecycle()
	for _, tt := range []struct{ profile, want string }{
		{
			"lifecycle: [{name: A}, {name: H}, {name: B}, {name: Z, terminal: true}, {name: L, terminal: true}]\naliases: {x: A, w: B, v: H}",
			`live status H added, alias of B "w" added, terminal status L added`,
		},
		{"lifecycle: [{name: A}, {name: Z, terminal: true}]", `alias of A "x" removed, status B removed`},
		{"lifecycle: [{name: B}, {name: A}, {name: Z}]\naliases: {x: A}", "status Z is now live, order changed from [A B Z] to [B A Z]"},
	} {
		require.Equal(t, tt.want, profile(t, "name: mine\n"+tt.profile).Lifecycle().ChangesFrom(was))
	}
}

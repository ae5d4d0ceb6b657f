package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
)

// Checkpoint rows store these hashes, so a table with a built-in profile is migrated only if its profile still has them.
func TestBuiltinProfilesKnowTheirFormerMappings(t *testing.T) {
	for name, want := range map[string][]string{
		"built-in":    {""},
		"korean":      {""},
		"uber-direct": {"b387f88eaaccda90", "1c1530c30c977626"},
		"easypost":    {"fc512f9ed8870acc"},
		"aftership":   {"3a27c074357aac09"},
	} {
		d, err := builtin(t, name).NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		require.Equal(t, want, d.FormerMappings(), name)
	}
}

func TestAnExtendedMappingHasNotTheHashOfItsBase(t *testing.T) {
	d, err := profile(t, "name: mine\nextends: uber-direct\nevent: {region: area}\n").NewDecoder(input.FormatAuto)
	require.NoError(t, err)

	require.Len(t, d.FormerMappings(), 1)
	require.NotContains(t, []string{"b387f88eaaccda90", "1c1530c30c977626"}, d.FormerMappings()[0])
}

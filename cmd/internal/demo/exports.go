package demo

import (
	"path/filepath"
	"slices"
	"strings"

	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/input"
)

// exports returns shell assignments of the settings that other commands must share with the demo. It leaves out the
// settings that have the default of those commands.
func (c *Command) exports(parsed *config.Parsed) (assignments []string) {
	values := parsed.Effective()
	if _, isBuiltin := input.BuiltinProfile(c.Profile); !isBuiltin {
		if path, err := filepath.Abs(c.Profile); err == nil { // the other terminal may be in another directory
			values["profile"] = path
		}
	}
	sharedGroups := []string{"Topics", "Event format", "Counting", "Notifications"}
	sharedFlags := []string{"stuck-after", "stale-after", "time-zone"}
	chosenByDemo := append([]string{"allow-unsafe", "notify", "dimensions"}, c.adopted...)
	for _, flag := range parsed.Context.Flags() {
		isShared := slices.Contains(sharedGroups, flag.Tag.Group) || slices.Contains(sharedFlags, flag.Name)
		isChosen := parsed.IsSet(flag.Name) || slices.Contains(chosenByDemo, flag.Name)
		if isShared && isChosen && values[flag.Name] != "" {
			variable := config.EnvPrefix + strings.ToUpper(strings.ReplaceAll(flag.Name, "-", "_"))
			assignments = append(assignments, variable+"="+config.Quoted(values[flag.Name]))
		}
	}
	return assignments
}

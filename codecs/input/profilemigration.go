package input

import "slices"

// firstUberMapping is the hash of the mapping that the profile uber-direct has in tables whose checkpoint rows name
// no semantics version. That mapping lacks the events of returns.
const firstUberMapping = "1c1530c30c977626"

// FormerMappings returns the values that [Decoder.Mapping] of the same profile can have in a table that is not
// migrated yet. Such a table has no promised times and no start times, so its mapping lacks their paths.
func (d *Decoder) FormerMappings() []string {
	if d.mapping == nil {
		return []string{""}
	}
	former := d.mapping.inherit()
	former.rules = slices.DeleteFunc(former.rules, func(r mappingRule) bool { return isScheduleField(r.field) })
	if d.mapping.extends == "uber-direct" && d.mapping.source == "" {
		return []string{former.version(), firstUberMapping}
	}
	return []string{former.version()}
}

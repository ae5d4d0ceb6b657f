package jsonvalue

import "github.com/tidwall/gjson"

// AppendMember appends a member with a text, and a comma. The name must need no escapes.
func AppendMember(b []byte, name, value string) []byte {
	return AppendValue(append(append(b, '"'), name...), value)
}

// AppendValue ends the name of a member, and appends its text and a comma.
func AppendValue(b []byte, value string) []byte {
	b = append(b, `":`...)
	if !NeedsNoEscapes(value) {
		return append(gjson.AppendJSONString(b, value), ',')
	}
	return append(append(append(b, '"'), value...), '"', ',')
}

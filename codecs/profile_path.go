package codecs

import "deliverystat/codecs/internal/jsonpath"

// JoinPath returns the profile path of nested members with these names. The name of an array
// element is its index.
func JoinPath(names ...string) string {
	return jsonpath.Of(names...).String()
}

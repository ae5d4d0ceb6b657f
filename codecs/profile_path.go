package codecs

import "deliverystat/codecs/internal/jsonpath"

// JoinPath returns the path by which a profile finds what stands at these names, each in
// the object of the one before. Elements of arrays are named by their index.
func JoinPath(names ...string) string {
	return jsonpath.Of(names...).String()
}

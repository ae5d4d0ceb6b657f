package stored

import (
	"encoding/binary"
	"encoding/hex"
	"errors"

	"deliverystat/internal/plaintext"
)

// A record of the topic delivery-endings has the key [EndingKey]. Its value is [model.Endings.Generation] as
// a varint, followed by a [model.History]. The last record of each epoch is a marker with the key [model.CheckpointRowKey].

// packedUUID begins the key of a UUID. No delivery ID contains a control character.
const packedUUID = 1

// uuidGroups are the numbers of bytes between the hyphens of a UUID.
func uuidGroups() [5]int { return [...]int{4, 2, 2, 2, 6} }

// EndingKey returns the key of a delivery's ending: its ID, except that a UUID in lower case takes 17
// bytes instead of 36. That is a quarter of the disk space of an ending.
func EndingKey(id string) string {
	if len(id) != 36 {
		return id
	}
	key, rest := append(make([]byte, 0, 17), packedUUID), id
	for i, size := range uuidGroups() {
		if i > 0 {
			if rest[0] != '-' {
				return id
			}
			rest = rest[1:]
		}
		for range size {
			high, low := hexDigit(rest[0]), hexDigit(rest[1])
			if high|low > 15 {
				return id
			}
			key, rest = append(key, high<<4|low), rest[2:]
		}
	}
	return string(key)
}

// hexDigit returns the value of a lower-case digit, or 255.
func hexDigit(c byte) byte {
	switch {
	case c-'0' < 10:
		return c - '0'
	case c-'a' < 6:
		return c - 'a' + 10
	}
	return 255
}

// EndingID is the inverse of [EndingKey].
func EndingID(key string) string {
	if len(key) != 17 || key[0] != packedUUID {
		return key
	}
	id, rest := make([]byte, 0, 37), []byte(key[1:])
	for _, size := range uuidGroups() {
		id, rest = append(hex.AppendEncode(id, rest[:size]), '-'), rest[size:]
	}
	return string(id[:36])
}

var errEnding = errors.New("the record of the endings topic is truncated")

// AppendEnding appends the value of an ending, given the bytes of its history.
func AppendEnding(b []byte, generation int64, history []byte) []byte {
	return append(binary.AppendVarint(b, generation), history...)
}

// ReadEnding splits the value of an ending. history points into b.
func ReadEnding(b []byte) (generation int64, history string, err error) {
	generation, n := binary.Varint(b)
	if n <= 0 {
		return 0, "", errEnding
	}
	return generation, plaintext.Of(b[n:]), nil
}

// AppendEndingsMarker appends the value of the marker, which repeats two fields of [model.Endings].
func AppendEndingsMarker(b []byte, generation, epochs int64) []byte {
	return binary.AppendVarint(binary.AppendVarint(b, generation), epochs)
}

// ReadEndingsMarker reads the value of the marker.
func ReadEndingsMarker(b []byte) (generation, epochs int64, err error) {
	generation, rest, err := ReadEnding(b)
	epochs, n := binary.Varint([]byte(rest))
	if err != nil || n <= 0 {
		return 0, 0, errEnding
	}
	return generation, epochs, nil
}

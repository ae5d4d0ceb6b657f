package model

import (
	"unicode/utf8"

	"deliverystat/internal/jsonvalue"
)

// MaxText is the maximum length of an ID, status name, dimension value or attribute, in bytes.
const MaxText = 256

// ValidID reports whether id can name a delivery: 1–256 bytes of valid UTF-8
// without control characters (U+0000–U+001F, U+007F–U+009F).
func ValidID(id string) bool {
	return id != "" && len(id) <= MaxText && IsPrintable(id)
}

// IsPrintable reports whether s is valid UTF-8 without control characters.
func IsPrintable(s string) bool {
	for i := jsonvalue.SkipPrintable(s); i < len(s); {
		c := s[i]
		if c < utf8.RuneSelf {
			if c < ' ' || c == 0x7f {
				return false
			}
			i++
			continue
		}
		r, n := utf8.DecodeRuneInString(s[i:])
		if r == utf8.RuneError && n == 1 || r <= 0x9f {
			return false
		}
		i += n
	}
	return true
}

package jsonvalue

import (
	"encoding/base64"
	"encoding/hex"
	"math/big"
	"strings"

	"github.com/tidwall/gjson"
)

// AsText returns an ID, an attribute or a status as the text that it stands for, where
// it was sent as something else; what stands for no text is returned as it is.
//
//	77, 77.0                                the digits of a whole number
//	{"scale":0,"value":"MDk="}              Debezium's number without a fixed scale
//	{"$numberLong":"77"}, {"$oid":"…"}      MongoDB's extended JSON
func (f Value) AsText() Value {
	switch {
	case f.Kind == gjson.Number:
		if d, ok := ParseDecimal(f.Text); ok {
			if digits, ok := d.digits(); ok {
				return Value{Kind: gjson.String, Text: digits}
			}
		}
	case f.IsObject():
		if text, ok := extendedText(gjson.Parse(f.Text)); ok {
			return Value{Kind: gjson.String, Text: text}
		}
	}
	return f
}

// extendedText returns the text of a value that was written as an object.
func extendedText(object gjson.Result) (string, bool) {
	var names [2]string
	var values [2]gjson.Result
	n := 0
	object.ForEach(func(key, value gjson.Result) bool {
		if n < len(names) {
			names[n], values[n] = key.Str, value
		}
		n++
		return n <= len(names)
	})
	switch {
	case n == 2 && names[0] == "scale" && names[1] == "value":
		scale, ok := ParseInteger(values[0].Raw)
		if !ok {
			return "", false
		}
		return DecimalText(values[1].Str, scale)
	case n != 1:
		return "", false
	}
	switch value := values[0]; names[0] {
	case "$oid", "$numberLong", "$numberInt", "$numberDecimal", "$uuid":
		return value.Str, value.Type == gjson.String
	case "$binary":
		return uuidText(value.Get("base64").Str, value.Get("subType").Str)
	}
	return "", false
}

// uuidText returns a UUID that MongoDB keeps as bytes. Those of the older subtype 3 have
// an order of bytes that depends on the program.
func uuidText(encoded, subtype string) (string, bool) {
	b, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || len(b) != 16 || strings.TrimLeft(subtype, "0") != "4" {
		return "", false
	}
	s := hex.EncodeToString(b)
	return strings.Join([]string{s[:8], s[8:12], s[12:16], s[16:20], s[20:]}, "-"), true
}

// maxDecimalText bounds the length and scale of a decimal to what an ID can hold.
const maxDecimalText = 256

// DecimalText returns the digits of a number as Kafka Connect sends it: its unscaled
// value as base64 of a big-endian two's complement, and how many digits are behind the
// point. They are those that decimal.handling.mode=string sends.
func DecimalText(encoded string, scale int64) (string, bool) {
	b, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || len(b) == 0 || len(b) > maxDecimalText/2 || scale < -maxDecimalText || scale > maxDecimalText {
		return "", false
	}
	n := new(big.Int).SetBytes(b)
	if b[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	digits := new(big.Int).Abs(n).String()
	switch {
	case scale < 0 && n.Sign() != 0:
		digits += strings.Repeat("0", int(-scale))
	case scale > 0:
		if missing := int(scale) + 1 - len(digits); missing > 0 {
			digits = strings.Repeat("0", missing) + digits
		}
		point := len(digits) - int(scale)
		digits = digits[:point] + "." + digits[point:]
	}
	if n.Sign() < 0 {
		digits = "-" + digits
	}
	return digits, true
}

// LooksLikeNumberInBytes reports whether a text is what a column of numbers looks like
// where nothing says that it is one: base64, with its padding, of a number that is not
// negative in as few bytes as it needs. No ID that people typed ends in the padding.
func LooksLikeNumberInBytes(text string) bool {
	return strings.HasSuffix(text, "=") && isNumberInBytes(text)
}

// MayBeNumberInBytes is the same for numbers of three or six bytes, which have no padding.
// Nearly all of them have small letters among others, as few IDs that people typed do.
func MayBeNumberInBytes(text string) bool {
	return strings.ToUpper(text) != text && isNumberInBytes(text)
}

// HasNumbersInBytes reports whether a column of row is a number without a fixed scale. Then
// all numbers are bytes, for it is a setting of the connector.
func HasNumbersInBytes(row gjson.Result) (found bool) {
	row.ForEach(func(_, value gjson.Result) bool {
		found = value.IsObject() && value.Get("scale").Type == gjson.Number && isNumberInBytes(value.Get("value").Str)
		return !found
	})
	return found
}

func isNumberInBytes(text string) bool {
	if len(text) < 4 || len(text) > 24 || len(text)%4 != 0 {
		return false
	}
	b, err := base64.StdEncoding.Strict().DecodeString(text)
	return err == nil && b[0] < 0x80 && (b[0] != 0 || len(b) == 1 || b[1] >= 0x80)
}

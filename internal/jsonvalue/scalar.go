package jsonvalue

import (
	"encoding/base64"
	"encoding/hex"
	"math/big"
	"strings"

	"github.com/tidwall/gjson"
)

// AsText converts these forms of an ID, attribute or status to text, and returns others unchanged:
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

// uuidText formats a binary MongoDB UUID. The legacy subtype 3 is rejected, because its byte order
// depends on the driver.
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

// DecimalText formats a Kafka Connect decimal as decimal.handling.mode=string would. encoded is the
// unscaled value, as base64 of a big-endian two's complement.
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
		digits = strings.Repeat("0", max(0, int(scale)+1-len(digits))) + digits
		point := len(digits) - int(scale)
		digits = digits[:point] + "." + digits[point:]
	}
	if n.Sign() < 0 {
		digits = "-" + digits
	}
	return digits, true
}

// LooksLikeBinaryDecimal reports whether text resembles a decimal column without a schema: padded
// base64 of a minimal non-negative number. IDs that people type never end in padding.
func LooksLikeBinaryDecimal(text string) bool {
	return strings.HasSuffix(text, "=") && isBinaryDecimal(text)
}

// MayBeBinaryDecimal is the weaker test for numbers of three or six bytes, which have no padding.
// Nearly all of them contain lower-case letters, which few typed IDs do.
func MayBeBinaryDecimal(text string) bool {
	return strings.ToUpper(text) != text && isBinaryDecimal(text)
}

// HasBinaryDecimals reports whether row has a variable-scale decimal. All its decimals are then
// binary, because that is a connector setting.
func HasBinaryDecimals(row gjson.Result) (found bool) {
	row.ForEach(func(_, value gjson.Result) bool {
		found = value.IsObject() && value.Get("scale").Type == gjson.Number && isBinaryDecimal(value.Get("value").Str)
		return !found
	})
	return found
}

func isBinaryDecimal(text string) bool {
	if len(text) < 4 || len(text) > 24 || len(text)%4 != 0 {
		return false
	}
	b, err := base64.StdEncoding.Strict().DecodeString(text)
	return err == nil && b[0] < 0x80 && (b[0] != 0 || len(b) == 1 || b[1] >= 0x80)
}

package jsonvalue

import (
	"cmp"
	"strconv"
	"strings"
)

// Decimal is a number in its written digits, without rounding.
type Decimal struct {
	Negative        bool
	Whole, Fraction string // digits
	exponent        bool   // the number had an exponent
}

// IsNumber reports whether s is a JSON number.
func IsNumber(s string) bool {
	return s != "" && (s[0] == '-' || IsDigit(s[0])) && flatNumber(s, 0) == len(s)
}

// maxDigits limits how far an exponent may shift the decimal point.
const maxDigits = 40

// ParseDecimal parses a JSON number: 4, 4.0, 4e0, 1.798106400123E12.
func ParseDecimal(s string) (d Decimal, ok bool) {
	if isPositiveInteger(s) { // as nearly every Unix time is
		return Decimal{Whole: s}, true
	}
	if !IsNumber(s) {
		return d, false
	}
	s, d.Negative = strings.CutPrefix(s, "-")
	shift := 0
	if i := strings.IndexAny(s, "eE"); i >= 0 {
		n, err := strconv.Atoi(strings.TrimPrefix(s[i+1:], "+"))
		if err != nil || n > maxDigits || n < -maxDigits || i > 2*maxDigits {
			return d, false
		}
		s, shift, d.exponent = s[:i], n, true
	}
	d.Whole, d.Fraction, _ = strings.Cut(s, ".")
	if shift != 0 {
		digits := strings.Repeat("0", maxDigits) + d.Whole + d.Fraction + strings.Repeat("0", maxDigits)
		point := maxDigits + len(d.Whole) + shift
		d.Whole = cmp.Or(strings.TrimLeft(digits[:point], "0"), "0")
		d.Fraction = strings.TrimRight(digits[point:], "0")
	}
	return d, true
}

// IsWhole reports whether the fraction of d is zero.
func (d Decimal) IsWhole() bool { return strings.Trim(d.Fraction, "0") == "" }

// Integer returns d if it is an integer of 64 bits.
func (d Decimal) Integer() (int64, bool) {
	if !d.IsWhole() {
		return 0, false
	}
	if d.Negative {
		return ParseInteger("-" + d.Whole)
	}
	return ParseInteger(d.Whole)
}

// digits returns an integer d as the text of an ID. It rejects floating-point notation beyond 2^53,
// where digits may have been lost.
func (d Decimal) digits() (string, bool) {
	n, fits := d.Integer()
	switch {
	case !d.IsWhole(), (d.exponent || d.Fraction != "") && (!fits || n > 1<<53 || n < -1<<53):
		return "", false
	case d.Negative:
		return "-" + d.Whole, true
	}
	return d.Whole, true
}

func isPositiveInteger(s string) bool { return s != "" && s[0] != '0' && SkipDigits(s, 0) == len(s) }

// ParseInteger parses a decimal integer that fits in 64 bits.
func ParseInteger(s string) (int64, bool) {
	const cannotOverflow = 18 // digits
	if len(s) <= cannotOverflow && isPositiveInteger(s) {
		var n int64
		for i := range len(s) {
			n = 10*n + int64(s[i]-'0')
		}
		return n, true
	}
	n, err := strconv.ParseInt(s, 10, 64)
	return n, err == nil
}

package terminal

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Escape returns text with Go's escape sequence, such as \n or \u202e, in place of each character that could control a
// terminal or reorder a line, and of each byte that is not UTF-8.
func Escape(text string) string {
	if utf8.ValidString(text) && !strings.ContainsFunc(text, isUnsafe) {
		return text
	}
	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		character := text[:size]
		if isUnsafe(r) || !utf8.ValidString(character) {
			character = strings.Trim(strconv.Quote(character), `"`)
		}
		b.WriteString(character)
		text = text[size:]
	}
	return b.String()
}

// EscapeJSON is Escape for encoded JSON, whose meaning it keeps. encoding/json escapes only the ASCII controls.
func EscapeJSON(encoded string) string {
	var b strings.Builder
	for _, r := range encoded {
		if r == '\n' || !isUnsafe(r) {
			b.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.String()
}

// isUnsafe excepts the two joiners, which are part of Persian and Indic words and of emoji.
func isUnsafe(r rune) bool { return !strconv.IsGraphic(r) && r != '\u200c' && r != '\u200d' }

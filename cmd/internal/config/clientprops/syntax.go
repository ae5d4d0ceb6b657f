package clientprops

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/magiconair/properties"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var (
	// librdkafkaOnly and javaOnly find properties that reveal for which client a file was written.
	librdkafkaOnly = regexp.MustCompile(`(?m)^\s*(sasl\.(mechanisms|username|password|oauthbearer\.(method|client\.(id|secret))|kerberos\.(keytab|principal))|ssl\.(ca|certificate|key)\.(location|pem)|metadata\.broker\.list)\s*=`)
	javaOnly       = regexp.MustCompile(`(?m)^\s*(sasl\.jaas\.config|ssl\.truststore\.)`)
	assignment     = regexp.MustCompile(`^\s*([a-z][a-z0-9_.]*\.[a-z0-9_]+)\s*=`)

	escapes = regexp.MustCompile(`\\u([dD][89abAB][[:xdigit:]]{2})\\u([dD][c-fC-F][[:xdigit:]]{2})|\\.`)

	dottedName = regexp.MustCompile(`^[a-z][A-Za-z0-9_-]*(\.[A-Za-z0-9_-]+)+$`)
	plainName  = regexp.MustCompile(`^[a-z][a-z_-]{0,29}$`)
)

// decode returns the properties of a file, trimmed as Kafka trims them.
func decode(content []byte) (map[string]string, error) {
	text, err := textOf(content)
	if err != nil {
		return nil, err
	}
	lines := strings.Split(text, "\n")
	if librdkafkaOnly.MatchString(text) && !javaOnly.MatchString(text) {
		text = escapeBackslashes(lines)
	}
	parsed, err := load(text)
	if err != nil {
		return nil, err
	}
	found := map[string]string{}
	for _, key := range parsed.Keys() {
		value, _ := parsed.Get(key)
		name, value := strings.TrimSpace(key), strings.TrimSpace(value)
		switch {
		case name == "" && value == "":
		case dottedName.MatchString(name), plainName.MatchString(name) && value != "" && !strings.HasPrefix(value, `"`) && name != "username" && name != "password":
			found[name] = value
		default:
			return nil, fmt.Errorf("%s is not a property: want name=value; a value continues on the next line only after a backslash, with no space behind it", lineOf(lines, name))
		}
	}
	return found, nil
}

// load parses text with LF line ends.
func load(text string) (*properties.Properties, error) {
	// The final line ends let the last value end in a backslash, as Java does.
	loader := properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}
	parsed, err := loader.LoadBytes([]byte(joinSurrogates(text) + "\n\n"))
	if err != nil { // its text may quote the file
		return nil, errors.New(`not in properties format: each line needs a name before "=", and \u needs four hexadecimal digits (write \\ for a backslash)`)
	}
	return parsed, nil
}

// textOf returns content as UTF-8 with LF line ends. Java reads Latin-1, and editors write UTF-8
// or, on Windows, UTF-16.
func textOf(content []byte) (string, error) {
	content, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), content)
	if err == nil && !utf8.Valid(content) {
		content, err = charmap.ISO8859_1.NewDecoder().Bytes(content)
	}
	if err != nil || bytes.IndexByte(content, 0) >= 0 {
		return "", errors.New("not a text file: want Kafka client properties, as name=value")
	}
	return strings.NewReplacer("\ufeff", "", "\r\n", "\n", "\r", "\n").Replace(string(content)), nil
}

// escapeBackslashes keeps the backslashes of a file for librdkafka, which has no escapes. PEM
// values are left alone: nothing but escapes can put them on one line.
func escapeBackslashes(lines []string) string {
	escaped := slices.Clone(lines)
	for i, line := range escaped {
		if m := assignment.FindStringSubmatch(line); m != nil && !strings.HasSuffix(m[1], ".pem") {
			escaped[i] = strings.ReplaceAll(line, `\`, `\\`)
		}
	}
	return strings.Join(escaped, "\n")
}

// joinSurrogates decodes the pairs of \u escapes in which Java writes characters beyond U+FFFF.
// The library decodes each half by itself.
func joinSurrogates(text string) string {
	return escapes.ReplaceAllStringFunc(text, func(escape string) string {
		m := escapes.FindStringSubmatch(escape)
		high, err := strconv.ParseUint(m[1], 16, 16)
		if err != nil {
			return escape
		}
		low, _ := strconv.ParseUint(m[2], 16, 16) // matched as hexadecimal
		return string(utf16.DecodeRune(rune(high), rune(low)))
	})
}

// lineOf locates a name without quoting it: it may be part of a secret.
func lineOf(lines []string, name string) string {
	for i, line := range lines {
		rest, found := strings.CutPrefix(strings.TrimSpace(line), name)
		if found && name != "" && (rest == "" || strings.ContainsAny(rest[:1], "=: \t\\")) && (i == 0 || !strings.HasSuffix(lines[i-1], `\`)) {
			return "line " + strconv.Itoa(i+1)
		}
	}
	return "a line"
}

var pemBlock = regexp.MustCompile(`-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\s]*)-----END [A-Z0-9 ]+-----`)

// restorePEM puts back the line ends that continuation lines remove from PEM text.
func restorePEM(text string) string {
	return pemBlock.ReplaceAllStringFunc(text, func(block string) string {
		m := pemBlock.FindStringSubmatch(block)
		return fmt.Sprintf("\n-----BEGIN %[1]s-----\n%s\n-----END %[1]s-----\n", m[1], strings.Join(strings.Fields(m[2]), ""))
	})
}

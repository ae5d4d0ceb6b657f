package clientprops

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// section is a set of named values: the properties of the file, or the options of its login
// module. It records which were used, so that none is dropped silently.
type section struct {
	*Settings // shared by the sections of a file
	values    map[string]string
	used      map[string]bool
	// label precedes a name in messages.
	label string
}

// get returns the first of names that has a value. All of them count as used.
func (s *section) get(names ...string) (value, name string) {
	for _, n := range slices.Backward(names) {
		s.used[n] = true
		if s.values[n] != "" {
			value, name = s.values[n], n
		}
	}
	return value, name
}

// set gives a setting its value, unless it has one.
func (s *section) set(setting, name, text string, inline bool) {
	if !inline && embeddedProperty.MatchString(text) { // it would be shown, with what may be a secret
		s.reject(FileSetting, name, "the value contains another property: put each on its own line, and remove a backslash at the end")
		return
	}
	if _, has := s.Values[setting]; !has && text != "" {
		s.Values[setting] = Value{Text: text, Inline: inline, Property: s.label + name}
	}
}

// plain copies a value that may be shown.
func (s *section) plain(setting string, names ...string) {
	value, name := s.get(names...)
	s.set(setting, name, value, false)
}

// secret copies a value for which the flag would name a file.
func (s *section) secret(setting string, names ...string) {
	value, name := s.get(names...)
	s.set(setting, name, value, true)
}

// pem copies PEM text.
func (s *section) pem(setting string, names ...string) {
	value, name := s.get(names...)
	s.set(setting, name, restorePEM(value), true)
}

// oneOf returns the allowed value that a property has, in any case, or "" if it has none.
func (s *section) oneOf(setting string, allowed []string, names ...string) (value, name string) {
	value, name = s.get(names...)
	if i := slices.IndexFunc(allowed, func(a string) bool { return strings.EqualFold(a, value) }); i >= 0 {
		return allowed[i], name
	}
	if value != "" {
		s.reject(setting, name, "%s is not supported: want %s", quoteSafely(value), strings.Join(allowed, ", "))
	}
	return "", name
}

func (s *section) reject(setting, name, format string, args ...any) {
	s.Problems = append(s.Problems, Problem{Setting: setting, Property: s.label + name, Text: fmt.Sprintf(format, args...)})
}

// unused returns the sorted names that have a value and were not used.
func (s *section) unused() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.values)), func(name string) bool { return s.used[name] || s.values[name] == "" })
}

// ignore lists the unused properties that begin with one of prefixes as ignored.
func (s *section) ignore(prefixes ...string) {
	for _, name := range s.unused() {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			s.used[name] = true
			s.Ignored = append(s.Ignored, s.label+name)
		}
	}
}

var (
	security         = regexp.MustCompile(`(?i)(^|[._-])(ssl|tls|sasl|security|auth|authorization|oauth|jaas|kerberos|keystore|truststore|https|password|secret|token|credentials?)([._-]|$)`)
	embeddedProperty = regexp.MustCompile(`(ssl|sasl|basic|bearer|registry)\.[\w.]+\s*(=|:\s)`)
	clientPrefix     = regexp.MustCompile(`^(producer|consumer|admin)\.`)
	word             = regexp.MustCompile(`^[\w.$-]{1,120}$`)
)

// classifyUnused ignores or rejects the remaining properties. An unsupported security property is an error,
// because dropping it could connect with less protection than the file's author intended.
func (s *section) classifyUnused() {
	for _, name := range s.unused() {
		general := clientPrefix.ReplaceAllString(name, "")
		switch {
		case !security.MatchString(name), general != name && s.values[general] == s.values[name]:
			s.Ignored = append(s.Ignored, name)
		case general != name:
			s.reject(FileSetting, name, "all clients share one connection: set %s instead", general)
		case registryProperty.MatchString(name):
			s.reject(registryURL, name, unsupported)
		default:
			s.reject(FileSetting, name, unsupported)
		}
	}
	slices.Sort(s.Ignored)
}

const unsupported = "this security setting is not supported; remove it if the connection does not depend on it"

// quoteSafely quotes a value that is not secret, unless a stray backslash may have joined it with a secret on
// the next line.
func quoteSafely(value string) string {
	if !word.MatchString(value) {
		return "the value"
	}
	return `"` + value + `"`
}

// list splits a value at commas and white space.
func list(value string) []string { return strings.Fields(strings.ReplaceAll(value, ",", " ")) }

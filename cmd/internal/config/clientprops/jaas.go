package clientprops

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// jaasToken is a word, a quoted string, "=" or ";".
type jaasToken struct {
	text   string
	symbol bool
}

// parseJAAS parses the value of sasl.jaas.config: "Module flag name=value ...;". Errors quote
// nothing of it.
func parseJAAS(text string) (module string, options map[string]string, err error) {
	tokens, err := scanJAAS(text)
	if err != nil {
		return "", nil, err
	}
	end := slices.Index(tokens, jaasToken{";", true})
	switch {
	case end < 0:
		return "", nil, errors.New("want a semicolon at the end; a value continues on the next line only after a backslash")
	case end != len(tokens)-1:
		return "", nil, errors.New("want one login module, and nothing after its semicolon; quote values that contain one")
	case end < 2 || tokens[0].symbol || !slices.Contains([]string{"required", "requisite", "sufficient", "optional"}, strings.ToLower(tokens[1].text)):
		return "", nil, errors.New(`want the login module's class, then "required", then its options`)
	}
	options = map[string]string{}
	for option := range slices.Chunk(tokens[2:end], 3) {
		if len(option) < 3 || option[0].symbol || option[1] != (jaasToken{"=", true}) || option[2].symbol {
			return "", nil, errors.New(`want options as name="value"; in a properties file, write \\" for a quote within a value`)
		}
		options[option[0].text] = option[2].text
	}
	return tokens[0].text, options, nil
}

// scanJAAS splits text as the java.io.StreamTokenizer of Kafka's JaasConfig does.
func scanJAAS(text string) ([]jaasToken, error) {
	var tokens []jaasToken
	for {
		text = strings.TrimLeftFunc(text, unicode.IsSpace)
		switch {
		case text == "":
			return tokens, nil
		case strings.HasPrefix(text, "//"):
			_, text, _ = strings.Cut(text, "\n")
		case strings.HasPrefix(text, "/*"):
			_, text, _ = strings.Cut(text[2:], "*/")
		case text[0] == '=', text[0] == ';':
			tokens, text = append(tokens, jaasToken{text[:1], true}), text[1:]
		case text[0] == '"', text[0] == '\'':
			value, rest, closed := unquoteJAAS(text)
			if !closed {
				return nil, errors.New(`a quote is not closed; in a properties file, write \\" for a quote and \\\\ for a backslash within a value`)
			}
			tokens, text = append(tokens, jaasToken{text: value}), rest
		default:
			end := strings.IndexFunc(text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`=;"'`, r) })
			if end < 0 {
				end = len(text)
			}
			if strings.ContainsAny(text[:end], "“”„‘’") {
				return nil, errors.New(`contains typographic quotes: replace them with "`)
			}
			tokens, text = append(tokens, jaasToken{text: text[:end]}), text[end:]
		}
	}
}

// unquoteJAAS reads the quoted string with which text begins. It has C's escapes.
func unquoteJAAS(text string) (value, rest string, closed bool) {
	var b strings.Builder
	for i := 1; i < len(text); i++ {
		switch c := text[i]; {
		case c == text[0]:
			return b.String(), text[i+1:], true
		case c != '\\' || i+1 == len(text):
			b.WriteByte(c)
		case isOctal(text[i+1]):
			end := i + 2
			for end < len(text) && isOctal(text[end]) && (end < i+3 || end == i+3 && text[i+1] <= '3') {
				end++
			}
			code, _ := strconv.ParseUint(text[i+1:end], 8, 8) // at most 0377
			b.WriteRune(rune(code))
			i = end - 1
		default:
			i++
			if k := strings.IndexByte("abfnrtv", text[i]); k >= 0 {
				b.WriteByte("\a\b\f\n\r\t\v"[k])
			} else {
				b.WriteByte(text[i])
			}
		}
	}
	return "", "", false
}

func isOctal(c byte) bool { return '0' <= c && c <= '7' }

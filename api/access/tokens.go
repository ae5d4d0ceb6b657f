package access

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"deliverystat/internal/plaintext"
)

// Token is a line of a token file.
type Token struct {
	Secret string
	Name   string // of its holder; may be empty
	Write  bool   // permission to change thresholds and claims
	Close  bool   // permission to close deliveries by hand
}

// ErrNoTokens means that a token file has only comments. That is valid for a server, which then
// denies every request, but gives a client nothing to authenticate with.
var ErrNoTokens = errors.New("the file has no tokens, only comments")

// comment matches from a # at the start of a line or after white space.
var comment = regexp.MustCompile(`(^|\s)#.*$`)

// ErrInvalidLine is part of the error of a token file that has an invalid line.
var ErrInvalidLine = errors.New("invalid line")

// ReadTokens returns the tokens of the file at path: at least one, or an error.
func ReadTokens(path string) ([]Token, error) {
	content, err := os.ReadFile(path) //nolint:gosec // G304: the operator names the file
	if err != nil {
		return nil, err
	}
	return ParseTokens(content)
}

// ParseTokens is [ReadTokens] for the content of a file. A blank file, as seen during a write that is not atomic,
// is an error other than [ErrNoTokens]. With [ErrInvalidLine], which names the first such line, ParseTokens still
// returns the tokens of all valid lines.
func ParseTokens(content []byte) (tokens []Token, err error) {
	decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), content)
	if err != nil {
		return nil, fmt.Errorf("decoding the file: %w", err)
	}
	text := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(decoded))
	if strings.TrimSpace(text) == "" {
		return nil, errors.New("the file is empty: add a token, or a # comment to deny all requests")
	}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(comment.ReplaceAllString(line, "")); line == "" {
			continue
		}
		if token, problem := parseToken(line); problem == nil {
			tokens = append(tokens, token)
		} else if err == nil {
			err = fmt.Errorf("%w %d: %w", ErrInvalidLine, i+1, problem)
		}
	}
	if err == nil && len(tokens) == 0 {
		return nil, ErrNoTokens
	}
	return tokens, err
}

// parseToken parses a line: a token alone, which may read, or with a name and a permission.
// Errors do not quote the line, which contains a secret.
func parseToken(line string) (Token, error) {
	if strings.Contains(line, "\x00") {
		return Token{}, errors.New("the file is binary, or has an unknown encoding: save it as UTF-8")
	}
	words := strings.Fields(line)
	if len(words) == 1 {
		return Token{Secret: line}, nil
	}
	token, valid := Token{Secret: words[0]}, len(words) > 2
	for permission := range strings.SplitSeq(words[len(words)-1], ",") {
		switch {
		case permission == "close": // in lower case only, so that a name without a permission cannot grant it
			before := strings.ToLower(strings.TrimSuffix(words[len(words)-2], ","))
			token.Close, valid = true, valid && before != "read" && before != "write"
		case strings.EqualFold(permission, "write"):
			token.Write = true
		default:
			valid = valid && strings.EqualFold(permission, "read")
		}
	}
	if !valid {
		return Token{}, errors.New("want TOKEN, or TOKEN NAME read, or TOKEN NAME write, or TOKEN NAME write,close; a token has no white space, and # starts a comment")
	}
	token.Name = plaintext.Printable(strings.Join(words[1:len(words)-1], " "))
	if token.Name == "" || utf8.RuneCountInString(token.Name) > 64 {
		return Token{}, errors.New("want a name of 1 to 64 characters")
	}
	return token, nil
}

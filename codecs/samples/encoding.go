package samples

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// EncodingAdvice says how to read a file that is not UTF-8.
const EncodingAdvice = "name the encoding of the file, as in --encoding=windows-1252, --encoding=cp949 or --encoding=utf-16le"

// NotUTF8 is the [Record.Fault] of a record with damaged characters, or with those of another encoding.
const NotUTF8 = "the text is not UTF-8: " + EncodingAdvice

// EncodingFlag is the flag of the commands that read a user's file.
type EncodingFlag struct {
	Encoding Encoding `help:"Encoding of text that is not UTF-8, such as cp949." placeholder:"NAME"`
}

// Encoding is a name from the WHATWG Encoding Standard, or cp949. The zero value is UTF-8, whose invalid bytes
// are kept: they may be the frames of a schema registry, or damage that only one record has.
type Encoding string

// Check returns an error if the name is unknown.
func (e Encoding) Check() error {
	_, err := e.decode(nil)
	return err
}

// decode returns the text of from as UTF-8.
func (e Encoding) decode(from io.Reader) (io.Reader, error) {
	named := encoding.Nop
	if e != "" {
		var err error
		named, err = htmlindex.Get(strings.Replace(strings.ToLower(string(e)), "cp949", "windows-949", 1))
		if err != nil || named == encoding.Replacement {
			return nil, fmt.Errorf("want an encoding such as windows-1252, cp949, shift_jis or utf-16le, got %q", e)
		}
	}
	return transform.NewReader(from, unicode.BOMOverride(named.NewDecoder())), nil
}

// IsText reports whether b is UTF-8. Zeros are valid UTF-8, but they are those of UTF-16 without a byte-order mark.
func IsText(b []byte) bool { return utf8.Valid(b) && bytes.IndexByte(b, 0) < 0 }

// ReadText returns at most limit bytes of [Text], or an error that names the first line that is not UTF-8.
func ReadText(file io.Reader, e Encoding, limit int64) ([]byte, error) {
	from, err := Text(file, e)
	if errors.Is(err, io.EOF) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(from, limit))
	if err != nil {
		return nil, readError(err)
	}
	for i, line := range bytes.Split(text, []byte{'\n'}) {
		if !IsText(line) {
			return nil, fileError("line %d: %s", i+1, NotUTF8)
		}
	}
	return text, nil
}

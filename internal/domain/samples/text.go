package samples

import "io"

// Text returns the content of a file as UTF-8 with line feeds, in whatever compression, encoding
// and line endings it was saved.
func Text(file io.Reader) (io.Reader, error) {
	r := NewReader(file)
	unpacked, err := unpack(file, &r.gaps)
	if err != nil {
		return nil, err
	}
	text, err := newCharset(unpacked)
	if err != nil {
		return nil, err
	}
	return &lineFeeds{from: text}, nil
}

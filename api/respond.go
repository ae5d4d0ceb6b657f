package api

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"sync"
)

// headerStaleness carries as_of.staleness_seconds, also on a 304, which has no
// body. It is absent while the staleness is unknown.
const headerStaleness = "Deliverystat-Staleness-Seconds"

// set sets headers, given as alternating keys and values, with one allocation. Keys must be canonical
// ("Etag"), which saves the conversion in http.Header.Set.
func set(h http.Header, headers ...string) {
	values := make([]string, len(headers)/2)
	for i := range values {
		values[i] = headers[2*i+1]
		h[headers[2*i]] = values[i : i+1 : i+1]
	}
}

// etagOf returns the entity tag of the parts that determine a representation. All tags are weak,
// because responses with the same tag may differ in staleness and content coding.
//
// Callers leave the member as_of out of the parts, apart from its position. A change of the staleness or of the last
// comparison with the database therefore does not change the tag.
func etagOf(parts ...string) string { return etagOfHead(nil, parts...) }

// etagOfHead is etagOf with a last part that may be too large to copy.
func etagOfHead(head []byte, parts ...string) string {
	h := sha256.New()
	for _, p := range parts {
		h.Write([]byte(p))
		h.Write([]byte{0})
	}
	h.Write(head)
	return `W/"` + base64.RawURLEncoding.EncodeToString(h.Sum(nil)[:12]) + `"`
}

// notModified reports whether the client has the representation etag already
// (RFC 9110, section 13.1.2).
func notModified(r *http.Request, etag string) bool {
	opaque := strings.TrimPrefix(etag, "W/")
	for _, field := range r.Header.Values("If-None-Match") {
		for tag := range strings.SplitSeq(field, ",") {
			tag = strings.TrimSpace(tag)
			if tag == "*" || strings.TrimPrefix(tag, "W/") == opaque {
				return true
			}
		}
	}
	return false
}

// acceptsGzip reports whether the client wants gzip (RFC 9110, section 12.5.3).
func acceptsGzip(r *http.Request) bool {
	accepted := false
	for _, field := range r.Header.Values("Accept-Encoding") {
		for item := range strings.SplitSeq(field, ",") {
			coding, parameters, _ := strings.Cut(item, ";")
			name, value, _ := strings.Cut(parameters, "=")
			q := 1.0
			if strings.EqualFold(strings.TrimSpace(name), "q") {
				var err error
				if q, err = strconv.ParseFloat(strings.TrimSpace(value), 64); err != nil {
					q = 0
				}
			}
			switch strings.ToLower(strings.TrimSpace(coding)) {
			case "gzip":
				return q > 0
			case "*":
				accepted = q > 0
			}
		}
	}
	return accepted
}

var buffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// maxPooled is the capacity in bytes of the largest buffer that is pooled, so that one huge response
// does not hold its memory forever.
const maxPooled = 1 << 20

func putBuffer(b *bytes.Buffer) {
	if b.Cap() <= maxPooled {
		b.Reset()
		buffers.Put(b)
	}
}

// varies returns the Vary header, which includes Origin if allowCORS has set that.
func varies(h http.Header) string {
	if h.Get("Vary") != "" {
		return "Accept-Encoding, Origin"
	}
	return "Accept-Encoding"
}

// respond is content.respond for a JSON body that no other response shares.
func respond(w http.ResponseWriter, r *http.Request, etag string, body []byte) {
	(&content{bytes: body}).respond(w, r, typeJSON, etag, nil)
}

// respondJSON sends v, with an entity tag of its encoding.
func respondJSON(w http.ResponseWriter, r *http.Request, v any) {
	body := mustMarshal(v)
	respond(w, r, etagOf(string(body)), append(body, '\n'))
}

// mustMarshal encodes a value of strings, numbers and times with four-digit years, which cannot fail.
func mustMarshal(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}

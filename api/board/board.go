// Package board holds the web page, with its styles and scripts. It has no build step and no
// dependencies. Package api serves the page at / and the other files under /board/.
//
// The page uses only the public API and contacts no other host. Its counts come from one event of
// the stream. It marks them as not current unless they are known to be at most seven seconds old,
// and lists after twenty seconds. It shows a change as saved only when the API confirms it,
// because a write that timed out may have succeeded. Unlike the API it ignores unknown URL
// parameters, so that links extended by chat applications still open.
//
// board.js assembles the page from one module for each part. The logic that does not touch the
// DOM is in csv.js, days.js, deliveries.js, freshness.js, holidays.js, lineup.js, notes.js, pool.js,
// reasons.js, refresh.js, results.js, rules.js, series.js, stream.js, timeline.js and words.js.
package board

import (
	"crypto/sha256"
	"embed"
	"fmt"
	"io/fs"
	"path"
)

//go:embed index.html board.css *.js
var files embed.FS

// Policy is the Content-Security-Policy of the page: its own scripts and style,
// requests to its own origin, and nothing else.
const Policy = "default-src 'none'; connect-src 'self'; script-src 'self'; style-src 'self'; img-src data:; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// Page returns the page. It ends with a hash of the files that it loads, so its ETag
// changes with each of them: that is how a wall display notices an upgrade.
func Page() []byte { return pageFor(Files()) }

func pageFor(loaded []File) []byte {
	hash := sha256.New()
	for _, f := range loaded {
		hash.Write(f.Content)
	}
	return fmt.Appendf(read("index.html"), "<!-- %x -->\n", hash.Sum(nil))
}

// File is one of the files that the page loads.
type File struct {
	Name        string
	ContentType string
	Content     []byte
}

// Files returns the files that the page loads.
func Files() []File {
	types := map[string]string{".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8"}
	entries, err := fs.ReadDir(files, ".")
	if err != nil { // it is in the binary
		panic(err)
	}
	var out []File
	for _, e := range entries {
		if typ, ok := types[path.Ext(e.Name())]; ok {
			out = append(out, File{e.Name(), typ, read(e.Name())})
		}
	}
	return out
}

func read(name string) []byte {
	b, err := files.ReadFile(name)
	if err != nil { // it is in the binary
		panic(err)
	}
	return b
}

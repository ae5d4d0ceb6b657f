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

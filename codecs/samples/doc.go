// Package samples reads events from sample files: JSON lines, a JSON array, pretty-printed JSON,
// the output of Kafka console consumers and of database clients, or CSV. It detects compression,
// and returns the records in file order, as a topic would hold them.
//
// Reading is streamed: a file may be larger than memory, and data from a pipe is returned as soon
// as it arrives. Each layer has its own file: unpack.go decompresses, encoding.go and linefeeds.go
// convert the text to UTF-8 with line feeds, window.go buffers it, and json.go and table.go find the records.
// The rows of a table come from delimited.go, aligned.go, drawn.go, vertical.go or wrapped.go.
//
// A malformed record is returned unchanged, so that it is counted as rejected, and reading
// resumes at the next record. A file with no events at all yields one error that names the kind
// of file and the fix. So does one that exceeds a limit of limits.go.
package samples

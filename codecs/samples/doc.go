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
//
// # Tables
//
//   - Titles and short totals are skipped. A total that fills more than two cells must be deleted from the file.
//   - NULL, \N, [NULL] and similar cells are empty, and cells are trimmed. To keep the blanks around an ID, export JSON,
//     or CSV in which the ID is quoted and the status is not.
//   - In TSV, backslashes may be read as the escapes of mysql and COPY. Export CSV or JSON if values have backslashes.
//   - A value that the database client has wrapped or shortened is an error.
//
// # Encodings
//
// A byte-order mark takes precedence over --encoding. That flag also applies to the IDs that close and remove read, to
// dead-letters replay --from, and to --holidays-file. Without the flag, a row with text that is not UTF-8 is invalid.
// reconcile tolerates a few damaged dimensions and attributes, and does not compare those values.
//
// # Limits
//
//   - A record is rejected beyond 1,000,000 bytes or 1,000 levels of nesting.
//   - Reading stops if no record ends within 64 MB, after decompression.
//   - A file is rejected beyond 2 layers of compression, a zstd window of 128 MiB, 4,096 columns, or a header row of 256 KiB.
//   - profile check gives up if the first 100,000 records are all rejected.
package samples

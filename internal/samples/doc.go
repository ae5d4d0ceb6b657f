// Package samples reads events from the files that people have: JSON lines, an
// array, pretty-printed values, the output of Kafka's consumers, or a table as CSV,
// packed or not, in the encoding of whatever wrote them. What comes out are records
// as a topic would hold them, in the order of the file.
//
// It reads as a stream: a file may be larger than memory, and what arrives at a pipe
// is given at once. Each layer is one file: unpack.go takes off compression,
// charset.go makes UTF-8 and line feeds of the text, window.go is what is looked at,
// and json.go and table.go find the records in it.
//
// A record that is broken is given as it stands, so that it is counted as refused,
// and what comes after it is found again. A file that holds no events at all is one
// error that says what it is, and what to do.
package samples

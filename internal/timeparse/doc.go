// Package timeparse parses event times as programs and databases write them: RFC 3339 and other
// text formats, Unix times in any unit, and arrays or objects of date parts.
//
// Results are Unix nanoseconds. Named zones come from an embedded database, so a time has the
// same meaning on every replica. An ambiguous time is rejected unless the [Parser] resolves it.
package timeparse

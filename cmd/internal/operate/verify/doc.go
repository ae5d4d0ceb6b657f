// Package verify is the commands verify and explain. Package audit does their recounts.
//
// # Undecided results and timeouts
//
//   - While the position of a truncated partition stands still, new events interfere with --url. A response that
//     differs then causes the note not compared, and the result undecided. Neither affects the exit code. The
//     difference is real if it remains while no events arrive.
//   - A timeout causes exit code 3, unless a table was read to its end within the last two seconds and was still
//     behind. That is a finding, with exit code 1.
package verify

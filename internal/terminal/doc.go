// Package terminal handles the standard streams of a command: the layout of its report, and its progress.
//
// A [Printer] wraps prose, fits tables and cuts long lists only on a terminal. A pipe or a log gets everything, with
// each message on one line, because a job cannot be asked to print its report again. Text from Kafka or from a file
// can hold anything, so a Printer escapes all that it prints, wherever it prints.
package terminal

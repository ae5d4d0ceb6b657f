// Package process starts operating system processes that never outlive their parent, and sends
// them the signals that tests need.
//
// Each process leads its own process group. Kill and Stop signal the whole group, and on Linux the
// kernel kills the process when its parent dies for any reason, so an interrupted test leaves
// nothing running.
package process

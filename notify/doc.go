// Package notify decides which notifications to write. It does no I/O, and never affects a row or a count.
//
// A [State] has the open notifications. Each [State.Round] compares them with the deliveries that are stuck, at risk or overdue
// at the times of their clocks, and commits the difference. So what is written depends only on the table and on what was committed
// before, and a new writer needs nothing from the previous one but the topic of open notifications.
//
// Each source has a clock (clock.go). A delivery has the slowest clock of the sources on which it depends (timing.go).
package notify

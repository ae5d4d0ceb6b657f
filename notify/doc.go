// Package notify decides which notifications to write. It does no I/O, and never affects a row or a count.
//
// A [State] has the open notifications. Each [State.Round] compares them with the deliveries that are stuck, at risk or overdue
// at the time of its clock, and commits the difference. So what is written depends only on the table and on what was committed
// before, and a new writer needs nothing from the previous one but the topic of open notifications.
package notify

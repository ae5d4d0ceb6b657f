// Package proposal infers a profile from sample events.
//
// A [Sample] removes the envelope from each event and collects the values of every field by path
// (fields.go). roles.go picks the delivery ID, status and event time by conventional field names
// and by how the values behave: a status has few values and changes within a delivery, a delivery
// has several events, and time increases. course.go sorts the events of each delivery by time, and
// statuses.go infers the order of the statuses and which are terminal. words.go holds the English
// and Korean vocabulary for field and status names. write.go writes the profile, with its reasons
// as comments.
//
// If two fields are plausible, the profile uses one and names the other in a comment; nothing is
// chosen silently. The profile is then run on the sample, and any rejections are reported too.
package proposal

// Package proposal writes a profile for events that nobody has described yet.
//
// A [Sample] takes apart what it is given (fields.go): what is wrapped around the event
// comes off, and each field is known by its path with the values that it had. roles.go
// judges which of them names the delivery, its status and the time, by what fields are
// usually called and by how their values behave: a status takes few values and changes
// within a delivery, a delivery has several events, a time goes on. course.go puts the
// events of a delivery in the order of their times, and statuses.go the statuses in that
// in which deliveries pass them; it says which end a delivery. words.go holds the words, English and
// Korean, that both go by. write.go writes the profile with its reasons.
//
// Where two fields would do, one is written and the other asked about: nothing is chosen
// silently. The profile is then tried on the sample, and what it refuses is said too.
package proposal

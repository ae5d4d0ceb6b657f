package outbox

// State is what is known of a link between the database and the topic.
type State string

// The states of a link. Only Wrong fails the check.
const (
	OK      State = "ok"
	Wrong   State = "wrong"
	Warning State = "warning" // events would be lost in an accident
	NotSeen State = "not seen"
)

// Link is one condition for events to arrive completely and in order.
type Link struct {
	Name  string
	State State
	Text  string // what was seen; if it is wrong, also what to do
}

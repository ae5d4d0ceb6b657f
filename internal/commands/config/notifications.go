package config

import (
	"slices"

	"deliverystat/processors"
)

// Notifications has the flag that serve shares with the topics commands.
type Notifications struct {
	Notify bool `help:"Use the topic delivery-notifications, which says when a delivery becomes stuck, at risk or overdue, and when that clears." default:"${notify=false}" group:"Notifications"`
}

// CheckNotify reports a problem if notifications would be written to a topic with events. Without the flag, their names are free.
func (n *Notifications) CheckNotify(topics processors.Topics, sources []string, problems *Problems) {
	for _, name := range []string{topics.Notifications, topics.OpenNotifications} {
		if n.Notify && (name == topics.Events || slices.Contains(sources, name)) {
			problems.Add("notify", "writes topic %s, from which events are read", name)
		}
	}
}

package config

import (
	"slices"
	"time"

	"deliverystat/model"
)

// Deployment has the flags that all Kafka commands share with serve, so that one configuration fits
// all: the connection, the topic names and the input format.
type Deployment struct {
	Kafka
	Naming
	Format
	Sourcing
	Safety
	Staleness
}

// Staleness has the flag that tells the replicas and the commands how far behind the counts may be.
type Staleness struct {
	StaleAfter time.Duration `help:"A response that may be older than this reports stale: true. A producer's transaction may stay open for this long, and at least for two minutes." default:"30s" group:"HTTP API"`
}

// Check implements [Checker].
func (d *Deployment) Check(problems *Problems) {
	d.Kafka.Check(problems)
	d.Naming.Check(problems)
	d.Format.Check(problems)
	d.CheckSources(d.Topics(), problems)
}

// Notifications has the flag that serve shares with the topics commands.
type Notifications struct {
	Notify bool `help:"Enable notifications. The topic delivery-notifications gets a record when a delivery becomes stuck, at risk or overdue, and when the condition ends." default:"${notify=false}" group:"Notifications"`
}

// CheckNotify reports a problem if notifications would be written to a topic with events. Without the flag, their names are free.
func (n *Notifications) CheckNotify(topics model.Topics, sources []string, problems *Problems) {
	for _, name := range []string{topics.Notifications, topics.OpenNotifications} {
		if n.Notify && (name == topics.Events || slices.Contains(sources, name)) {
			problems.Add("notify", "writes topic %s, from which events are read", name)
		}
	}
}

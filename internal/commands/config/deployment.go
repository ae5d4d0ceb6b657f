package config

// Deployment has the flags that all Kafka commands share with serve, so that one configuration fits
// all: the connection, the topic names and the input format.
type Deployment struct {
	Kafka
	Naming
	Format
	Sourcing
	Safety
}

// Check implements [Checker].
func (d *Deployment) Check(problems *Problems) {
	d.Kafka.Check(problems)
	d.Naming.Check(problems)
	d.Format.Check(problems)
	d.CheckSources(d.Topics(), problems)
}

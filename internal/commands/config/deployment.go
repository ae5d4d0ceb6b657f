package config

// Deployment are the flags of serve that every command has that talks to Kafka, so
// that one set of them fits all: how to reach the brokers, what the topics are
// called, and how the input is written.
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

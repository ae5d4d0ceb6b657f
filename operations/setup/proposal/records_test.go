package proposal_test

import (
	"deliverystat/codecs/samples"
	"deliverystat/operations/setup/proposal"
)

// recordList is a file in memory.
type recordList struct {
	records []samples.Record
	given   *proposal.Given
}

func (l *recordList) Add(record *samples.Record) { l.records = append(l.records, *record) }

func (l *recordList) Keep(profile []byte) (err error) {
	l.given, err = proposal.ParseGiven(profile)
	return err
}

func (l *recordList) source(name string) *proposal.Source {
	return &proposal.Source{Name: name, Repeatable: true, Read: func(add proposal.AddFunc) error {
		for i := range l.records {
			add(&l.records[i], 0)
		}
		return nil
	}}
}

func (l *recordList) Profile(name string) (string, error) {
	p, err := proposal.Propose(l.source(name), l.given)
	if err != nil {
		return "", err
	}
	return p.YAML, nil
}

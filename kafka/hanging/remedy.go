package hanging

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// String names the transaction and its place.
func (r Report) String() string {
	whose := "a transaction"
	switch {
	case r.TransactionalID != "":
		whose += " of " + r.TransactionalID
	case r.Producer != UnknownProducer:
		whose += fmt.Sprint(" of producer ", r.Producer)
	}
	if r.Group != "" {
		return whose + " hangs in the offsets of consumer group " + r.Group
	}
	return fmt.Sprintf("%s hangs at offset %d of topic %s, partition %d", whose, r.Offset, r.Topic, r.Partition)
}

// Remedy is what an operator must do about hanging transactions that no replica has ended.
type Remedy struct {
	reports []Report
	tool    string
}

// NewRemedy returns the remedy for one or more reports, which may repeat each other. tool is the command line of
// kafka-transactions.sh up to its action, with the options that connect it.
func NewRemedy(reports []Report, tool string) Remedy {
	sorted := slices.SortedFunc(slices.Values(reports), func(a, b Report) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
	})
	return Remedy{slices.Compact(sorted), tool}
}

// Finding names the first transaction, and counts the other places.
func (r Remedy) Finding() string {
	if len(r.reports) > 1 {
		return fmt.Sprintf("%s (1 of %d places)", r.reports[0], len(r.reports))
	}
	return r.reports[0].String()
}

// String has the finding, and the steps around [Remedy.Command].
func (r Remedy) String() string {
	// An abort can lose records that a replica would have saved.
	condition := ": if that lasts for a minute while the replicas are running, "
	if !slices.ContainsFunc(r.reports, Report.MayHaveOwner) {
		condition = ", and no replica can end it, because its transactional ID has expired: "
	}
	steps := "stop the replicas, run the command with the permission Alter on the cluster, "
	if slices.ContainsFunc(r.reports, func(report Report) bool { return report.Topic == "" }) {
		steps += "abort each transaction that it lists with kafka-transactions.sh abort --topic TOPIC --partition PARTITION --start-offset OFFSET, "
	}
	return r.Finding() + condition + steps + "and start the replicas"
}

// Command returns a command line that aborts the transactions. It lists those whose offset is unknown.
func (r Remedy) Command() string {
	var commands []string
	for _, report := range r.reports {
		command := fmt.Sprintf("%s abort --topic %s --partition %d --start-offset %d", r.tool, report.Topic, report.Partition, report.Offset)
		if report.Topic == "" {
			command = fmt.Sprintf("%s find-hanging --broker-id %d --topic %s --max-transaction-timeout 1", r.tool, report.Coordinator, offsetsTopic)
		}
		if !slices.Contains(commands, command) {
			commands = append(commands, command)
		}
	}
	return strings.Join(commands, "; ")
}

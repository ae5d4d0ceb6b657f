package status

import (
	"context"
	"slices"
	"time"

	"deliverystat/kafka"
	"deliverystat/kafka/hanging"
	"deliverystat/processors/records"
)

// repairTime is longer than a running replica needs to end a hanging transaction.
const repairTime = 10 * time.Second

// checkHanging reports the transactions whose markers the brokers have lost, unless the replicas end them meanwhile.
func (in *inspection) checkHanging(ctx context.Context) error {
	patience := repairTime
	if in.stopped() {
		patience = 0
	}
	reports, err := hanging.Find(ctx, in.transactionScopes(), in.topics.DeliveryGroup, patience)
	if kafka.Forbidden(err) || kafka.Unsupported(err) { // a transaction in progress would look the same
		return nil
	}
	if err != nil || len(reports) == 0 {
		return err
	}
	in.blocked = slices.ContainsFunc(reports, func(r hanging.Report) bool { return !slices.Contains(in.outputs(), r.Topic) })
	var waiting, due []hanging.Report
	for _, r := range reports {
		if in.stopped() && r.MayHaveOwner() { // the problem is that no replica is running
			waiting = append(waiting, r)
		} else {
			due = append(due, r)
		}
	}
	if len(waiting) > 0 {
		remedy := hanging.NewRemedy(waiting, in.transactionsTool())
		in.addNotes(remedy.String() + "; the command is: " + remedy.Command())
	}
	if len(due) > 0 {
		remedy := hanging.NewRemedy(due, in.transactionsTool())
		in.addProblem(hangingTransaction, remedy.String(), remedy.Command())
	}
	return nil
}

// outputs returns the topics that transactions write, and on which the counting does not depend.
func (in *inspection) outputs() []string {
	t := &in.topics
	return []string{t.Summaries, t.DeadLetters, t.Desk, t.Notifications, t.OpenNotifications}
}

// transactionScopes returns all places that the replicas write in transactions. No topic counts as readable, so a
// healthy deployment is checked without the permission to read.
func (in *inspection) transactionScopes() []*hanging.Scope {
	t, client := &in.topics, in.cluster.Client
	topics := slices.DeleteFunc(append([]string{t.Events, t.DeliveryTable, t.Endings, t.Tallies, t.CountsTable}, in.outputs()...), func(topic string) bool {
		isNotifications := topic == t.Notifications || topic == t.OpenNotifications
		return slices.Contains(in.missingTopics, topic) || isNotifications && !in.settings.Notify
	})
	scopes := []*hanging.Scope{
		{Client: client, Group: t.DeliveryGroup, Inputs: []string{t.Events}},
		{Client: client, Group: t.CountsGroup, Inputs: []string{t.Tallies}},
	}
	for _, source := range in.settings.SourceList() {
		scopes = append(scopes, &hanging.Scope{Client: client, Group: t.NormalizeGroup(source.Topic), Inputs: []string{source.Topic}})
	}
	for _, topic := range topics {
		scopes = append(scopes, &hanging.Scope{Client: client, WriteOnly: []string{topic}, Shared: hanging.Shared{Topic: t.Events, IsOwn: records.IsCopy}})
	}
	return scopes
}

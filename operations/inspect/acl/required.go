package acl

import (
	"fmt"
	"slices"
	"strings"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"

	"deliverystat/model"
	"deliverystat/processors"
)

// Permission is an operation on a resource.
type Permission struct {
	Resource Resource
	// Operation is the required operation. Read and Write include Describe.
	Operation sarama.AclOperation
}

// String names the permission as an operator would: "Read on topic orders".
func (p Permission) String() string {
	return fmt.Sprintf("%s on %s", p.Operation.String(), p.Resource)
}

// Resource is a topic, a consumer group, or a prefix of transactional IDs.
type Resource struct {
	Kind sarama.AclResourceType
	Name string // a prefix, for transactional IDs
}

// String implements fmt.Stringer.
func (r Resource) String() string {
	switch r.Kind {
	case sarama.AclResourceTopic:
		return "topic " + r.Name
	case sarama.AclResourceGroup:
		return "group " + r.Name
	default:
		return "transactional IDs " + r.Name + "*"
	}
}

// Deployment holds the settings that determine the required permissions.
type Deployment struct {
	Topics     model.Topics
	Processors bool // the role of that name
	API        bool // the role of that name
	Counts     bool // the role of that name, which API includes
	Archive    bool // the command of that name, which serve never needs
	Report     bool // likewise
	Notify     bool // the flag of that name, which concerns the processors
	Sources    []string
	// Corrections are the commands import, reconcile, reread and close, and closing through the API.
	// serve never needs these permissions.
	Corrections bool
}

// Required returns the permissions that a deployment needs to run, without duplicates. They are
// derived from the topics in its group graphs.
func Required(d Deployment) []Permission {
	l := &list{}
	if d.Processors {
		for _, source := range d.Sources {
			l.graph(processors.NormalizeGraph(&d.Topics, source), source)
		}
		l.graph(processors.LatestDeliveryGraph(&d.Topics), "")
		l.topic(d.Topics.Endings, sarama.AclOperationRead, sarama.AclOperationWrite, sarama.AclOperationDescribeConfigs)
		l.graph(processors.CountPerStatusGraph(&d.Topics), "")
	}
	if d.API {
		for _, read := range []string{d.Topics.Events, d.Topics.DeliveryTable, d.Topics.CountsTable} {
			l.topic(read, sarama.AclOperationRead, sarama.AclOperationDescribeConfigs)
		}
	}
	if d.Counts { // it reads the input to distinguish transaction markers from records
		for _, read := range []string{d.Topics.Events, d.Topics.CountsTable} {
			l.topic(read, sarama.AclOperationRead, sarama.AclOperationDescribeConfigs)
		}
	}
	if d.Report { // the tables and the input have the settings, the warnings and the lag
		for _, read := range []string{d.Topics.Events, d.Topics.DeliveryTable, d.Topics.CountsTable} {
			l.topic(read, sarama.AclOperationRead)
		}
	}
	if d.Archive || d.Report {
		l.topic(d.Topics.Summaries, sarama.AclOperationRead, sarama.AclOperationDescribeConfigs)
	}
	if d.Corrections {
		l.topic(d.Topics.Events, sarama.AclOperationRead, sarama.AclOperationWrite)
		for _, read := range []string{d.Topics.DeliveryTable, d.Topics.Endings, d.Topics.CountsTable, d.Topics.DeadLetters} {
			l.topic(read, sarama.AclOperationRead)
		}
		for _, source := range d.Sources {
			l.topic(source, sarama.AclOperationRead)
			l.add(Resource{sarama.AclResourceGroup, d.Topics.NormalizeGroup(source)}, sarama.AclOperationDescribe)
		}
	}
	return l.permissions
}

// Optional returns the permissions of optional features. A deployment runs without them.
func Optional(d Deployment) []Permission {
	l := &list{}
	if d.Processors {
		l.topic(d.Topics.History, sarama.AclOperationWrite, sarama.AclOperationDescribeConfigs)
	}
	if d.Processors && d.Topics.OwnsInput() {
		l.permissions = append(l.permissions, Forwarding(d.Topics))
	}
	if d.Processors && d.Notify {
		l.topic(d.Topics.Notifications, sarama.AclOperationWrite, sarama.AclOperationDescribeConfigs)
		l.topic(d.Topics.OpenNotifications, sarama.AclOperationRead, sarama.AclOperationWrite, sarama.AclOperationDescribeConfigs)
		l.add(Resource{sarama.AclResourceTransactionalID, d.Topics.Notifications + "/"}, sarama.AclOperationWrite)
		l.topic(d.Topics.Desk, sarama.AclOperationRead) // it has the thresholds
	}
	if d.API || d.Corrections { // reconcile --record stores its verdict there
		l.topic(d.Topics.Desk, sarama.AclOperationRead, sarama.AclOperationWrite, sarama.AclOperationDescribeConfigs)
		l.add(Resource{sarama.AclResourceTransactionalID, d.Topics.Desk + "/"}, sarama.AclOperationWrite)
	}
	serves := d.API || d.Counts
	if serves {
		l.topic(d.Topics.Desk, sarama.AclOperationRead, sarama.AclOperationDescribeConfigs) // it has the acknowledgments of warnings
		l.topic(d.Topics.History, sarama.AclOperationRead, sarama.AclOperationDescribeConfigs)
	}
	if d.Report {
		l.topic(d.Topics.Desk, sarama.AclOperationRead)
	}
	if (serves || d.Report) && !d.Processors { // for freshness; processors have these already
		for _, source := range d.Sources {
			l.topic(source, sarama.AclOperationRead) // to distinguish transaction markers from records
			l.add(Resource{sarama.AclResourceGroup, d.Topics.NormalizeGroup(source)}, sarama.AclOperationDescribe)
		}
	}
	return l.permissions
}

// Forwarding returns the permission with which processors forward the events that have the wrong key or partition.
func Forwarding(topics model.Topics) Permission {
	return Permission{Resource{sarama.AclResourceTopic, topics.Events}, sarama.AclOperationWrite}
}

// list collects distinct permissions.
type list struct{ permissions []Permission }

func (l *list) add(r Resource, operations ...sarama.AclOperation) {
	for _, operation := range operations {
		if p := (Permission{r, operation}); !slices.Contains(l.permissions, p) {
			l.permissions = append(l.permissions, p)
		}
	}
}

func (l *list) topic(name string, operations ...sarama.AclOperation) {
	l.add(Resource{sarama.AclResourceTopic, name}, operations...)
}

// graph adds the permissions of a group graph. The service checks the configuration of its own
// topics, but not that of a source, which another team owns.
func (l *list) graph(g *goka.GroupGraph, source string) {
	for _, input := range g.InputStreams() {
		l.topic(input.Topic(), sarama.AclOperationRead)
		if input.Topic() != source {
			l.topic(input.Topic(), sarama.AclOperationDescribeConfigs)
		}
	}
	l.member(string(g.Group()))
	if table := g.GroupTable(); table != nil { // recovery reads what former owners wrote
		l.topic(table.Topic(), sarama.AclOperationRead, sarama.AclOperationWrite, sarama.AclOperationDescribeConfigs)
	}
	for _, output := range g.OutputStreams() {
		l.topic(output.Topic(), sarama.AclOperationWrite, sarama.AclOperationDescribeConfigs)
	}
}

// member adds the permissions of a transactional group member. All its transactional IDs are
// prefixed with the group, and a member also aborts the open transactions of dead members.
func (l *list) member(group string) {
	l.add(Resource{sarama.AclResourceGroup, group}, sarama.AclOperationRead)
	l.add(Resource{sarama.AclResourceTransactionalID, group + "/"}, sarama.AclOperationWrite)
}

// Commands returns the lines that grant permissions to a principal such as
// "User:deliverystat", one for each resource.
func Commands(permissions []Permission, broker, principal string) []string {
	var order []Resource
	operations := map[Resource][]string{}
	for _, p := range permissions {
		if _, known := operations[p.Resource]; !known {
			order = append(order, p.Resource)
		}
		if option := " --operation " + p.Operation.String(); !slices.Contains(operations[p.Resource], option) {
			operations[p.Resource] = append(operations[p.Resource], option)
		}
	}
	lines := make([]string, 0, len(order))
	for _, r := range order {
		lines = append(lines, fmt.Sprintf("kafka-acls.sh --bootstrap-server %s --add --allow-principal %s%s %s",
			broker, principal, strings.Join(operations[r], ""), r.option()))
	}
	return lines
}

// option returns the kafka-acls.sh option for the resource.
func (r Resource) option() string {
	switch r.Kind {
	case sarama.AclResourceTopic:
		return "--topic " + r.Name
	case sarama.AclResourceGroup:
		return "--group " + r.Name
	default:
		return "--resource-pattern-type prefixed --transactional-id " + r.Name
	}
}

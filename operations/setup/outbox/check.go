package outbox

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/internal/humanize"
)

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
	Name  string `json:"name"`
	State State  `json:"state"`
	Text  string `json:"detail"` // what was seen; if it is wrong, also what to do
}

// Topic describes the checked topic.
type Topic struct {
	Name            string
	MaxMessageBytes int // 0 if it could not be read
}

// Check evaluates each link between the database and the topic. If connectors is nil, it uses only the
// records.
func Check(topic Topic, t *Tail, connectors []Connector) []Link {
	links := []Link{
		t.oneConnector(topic.Name),
		t.oneTask(topic.Name, connectors),
		nothingDropped(topic, connectors),
		t.onePartition(connectors),
		t.commitOrder(connectors),
		t.delayed(connectors),
	}
	if l, ok := survivesFailover(connectors); ok {
		links = append(links, l)
	}
	return links
}

func (t *Tail) oneConnector(topic string) Link {
	l := Link{Name: "one key, one connector"}
	names := t.Connectors()
	switch {
	case t.twoConnectors.count > 0:
		l.State, l.Text = Wrong, t.twoConnectors.first+": two connectors read the log independently; use one connector for all outbox tables"
	case len(names) == 0:
		l.State, l.Text = NotSeen, "no record names a connector"
		if t.records == 0 {
			l.Text = topic + " has no records to check"
		}
	case len(names) == 1:
		l.State, l.Text = OK, fmt.Sprintf("%s writes %s", names[0], topic)
	default:
		l.State, l.Text = OK, fmt.Sprintf("%s write %s, each its own keys: a key must never move from one to another", strings.Join(names, ", "), topic)
	}
	return l
}

func (t *Tail) oneTask(topic string, connectors []Connector) Link {
	l := Link{Name: "one running task", State: OK}
	if connectors == nil {
		return connectNotSet(l)
	}
	if len(connectors) == 0 {
		l.State, l.Text = NotSeen, "no connector of this Kafka Connect writes "+topic
		if names := t.Connectors(); len(names) > 0 {
			l.State = Wrong
			l.Text += fmt.Sprintf(", but %s did: it was deleted, or belongs to another Kafka Connect", strings.Join(names, ", "))
		}
		return l
	}
	var running, perDatabase []string
	for _, c := range connectors {
		switch stopped := slices.IndexFunc(c.Tasks, func(t Task) bool { return t.State != "RUNNING" }); {
		case c.State != "RUNNING":
			l.add(fmt.Sprintf("connector %s is %s: PUT /connectors/%s/resume, or restart it", c.Name, cmp.Or(c.State, "gone"), c.Name))
		case len(c.Tasks) == 0:
			l.add(fmt.Sprintf("connector %s has no task: POST /connectors/%s/restart?includeTasks=true", c.Name, c.Name))
		case stopped >= 0:
			t := c.Tasks[stopped]
			l.add(fmt.Sprintf("task %d of %s is %s%s: fix the cause, then POST /connectors/%s/tasks/%d/restart", t.ID, c.Name, t.State, cause(t.Trace), c.Name, t.ID))
		case len(c.Tasks) > 1 && c.is("SqlServerConnector"): // it never splits a database between tasks
			perDatabase = append(perDatabase, fmt.Sprintf("%s: RUNNING with %d tasks, each for its own databases: a key must never move from one to another", c.Name, len(c.Tasks)))
		case len(c.Tasks) > 1:
			l.add(fmt.Sprintf("%s has %d tasks, which can reorder events: set tasks.max=1", c.Name, len(c.Tasks)))
		default:
			running = append(running, c.Name)
		}
	}
	if len(running) > 0 {
		running = []string{strings.Join(running, ", ") + ": RUNNING with one task"}
	}
	if l.State == OK {
		l.Text = strings.Join(append(running, perDatabase...), "; ")
	}
	return l
}

// cause returns the root cause in a Java stack trace.
func cause(trace string) string {
	if trace == "" {
		return ""
	}
	causes := strings.Split(trace, "Caused by: ")
	line, _, _ := strings.Cut(causes[len(causes)-1], "\n")
	const maxBytes = 200
	line = strings.TrimSpace(line)
	if len(line) > maxBytes {
		line = strings.ToValidUTF8(line[:maxBytes], "") + "…"
	}
	return " (" + line + ")"
}

func connectNotSet(l Link) Link {
	l.State, l.Text = NotSeen, "set --connect to the URL of the Kafka Connect REST API"
	return l
}

// add records a problem.
func (l *Link) add(text string) {
	if l.State == Wrong {
		text = l.Text + "; " + text
	}
	l.State, l.Text = Wrong, text
}

func (t *Tail) onePartition(connectors []Connector) Link {
	l := Link{Name: "one key, one partition", State: OK}
	switch {
	case t.records == 0:
		l.State, l.Text = NotSeen, "no records"
	case t.twoPartitions.count > 0:
		l.add(t.twoPartitions.first + ": consumers see its events in no defined order; check for added partitions or a second producer")
	case t.misplaced.count == t.records && t.records > 1:
		l.add(t.misplaced.first + ": the producer uses a different partitioner; set --key-partitioner to match")
	case t.misplaced.count > 0:
		l.add(fmt.Sprintf("%d of %d records are not in the partition of their key: %s; another producer writes to the topic, or partitions were added",
			t.misplaced.count, t.records, t.misplaced.first))
	default:
		l.Text = fmt.Sprintf("%s records of %s keys, all partitioned by %s", humanize.Thousands(t.records), humanize.Thousands(len(t.keys)), t.hasher)
	}
	for _, c := range connectors {
		c.checkPlacement(&l)
	}
	return l
}

func (t *Tail) commitOrder(connectors []Connector) Link {
	l := Link{Name: "in order of commits"}
	switch {
	case t.disordered.count > 0:
		l.State = Wrong
		l.Text = fmt.Sprintf("%d out of order: %s; consumers that rely on arrival order must be corrected", t.disordered.count, t.disordered.first)
	case t.placed == 0:
		l.State, l.Text = NotSeen, `no record has a database log position in its "source" header`
	case t.uncompared.count > 0:
		l.State = NotSeen
		l.Text = fmt.Sprintf("%s of %s records could not be compared with earlier records of their key (first: %s): "+
			"the log position is missing, or from another log, as after a failover; no other record is out of order",
			humanize.Thousands(t.uncompared.count), humanize.Thousands(t.records), t.uncompared.first)
	default:
		l.State, l.Text = OK, fmt.Sprintf("none of %s is out of order", humanize.Thousands(t.placed))
	}
	for _, c := range connectors {
		c.checkOrder(&l)
	}
	if t.repeated > 0 {
		l.Text += fmt.Sprintf("; %s repeated, as after a restart", humanize.Thousands(t.repeated))
	}
	return l
}

func (t *Tail) delayed(connectors []Connector) Link {
	l := Link{Name: "behind the database"}
	for _, c := range connectors {
		if setting, column := c.router("table.field.event.timestamp"); column != "" {
			l.State, l.Text = NotSeen, fmt.Sprintf("record timestamps come from the column %s (%s of %s)", column, setting, c.Name)
			return l
		}
	}
	switch {
	case len(t.delays) == 0:
		l.State, l.Text = NotSeen, `no record has a commit time in its "source" header`
	case t.negative*2 > len(t.delays):
		l.State, l.Text = NotSeen, "records are older than their commits: table.field.event.timestamp is set, or clocks differ"
	default:
		slices.Sort(t.delays)
		l.State = OK
		l.Text = fmt.Sprintf("%s median, %s p99, %s at most", t.quantile(50), t.quantile(99), round(t.delays[len(t.delays)-1]))
	}
	return l
}

// quantile returns a percentile of the delays, which must be sorted.
func (t *Tail) quantile(percent int) time.Duration {
	return round(t.delays[(len(t.delays)*percent+99)/100-1])
}

// round removes insignificant digits.
func round(d time.Duration) time.Duration {
	if d >= 10*time.Second {
		return d.Round(time.Second)
	}
	return d.Round(time.Millisecond)
}

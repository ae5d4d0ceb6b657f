package outbox

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"deliverystat/internal/humanize"
)

// defaultMaxRequest is Kafka's max.request.size for producers that set none.
const defaultMaxRequest = 1 << 20

// nothingDropped checks whether an event can be lost while its connector keeps running.
func nothingDropped(topic Topic, connectors []Connector) Link {
	l := Link{Name: "nothing is left out", State: OK}
	if connectors == nil {
		return connectNotSet(l)
	}
	if len(connectors) == 0 {
		l.State, l.Text = NotSeen, "no connector to check"
		return l
	}
	largest := defaultMaxRequest
	for _, c := range connectors {
		c.checkLoss(&l)
		if n, err := strconv.Atoi(c.Config["producer.override.max.request.size"]); err == nil {
			largest = n
		}
	}
	if topic.MaxMessageBytes > 0 {
		largest = min(largest, topic.MaxMessageBytes)
	}
	if l.State == OK {
		l.Text = fmt.Sprintf("an event that cannot be sent stops its connector, as would an event of more than %s bytes", humanize.Thousands(largest))
	}
	return l
}

// checkLoss adds to l the settings that can lose events.
func (c *Connector) checkLoss(l *Link) {
	if strings.EqualFold(c.Config["errors.tolerance"], "all") {
		l.add("errors.tolerance=all of " + c.Name + " drops an event that cannot be sent, and the task stays RUNNING: set it to none")
	}
	if mode := c.Config["event.processing.failure.handling.mode"]; mode != "" && !strings.EqualFold(mode, "fail") {
		l.add("event.processing.failure.handling.mode=" + mode + " of " + c.Name + " drops events that cannot be read: set it to fail")
	}
	if slices.Contains(strings.Split(strings.ReplaceAll(c.Config["skipped.operations"], " ", ""), ","), "c") {
		l.add("skipped.operations of " + c.Name + " includes c, so inserts are not sent: remove it")
	}
	if acks := c.Config["producer.override.acks"]; acks == "0" || acks == "1" {
		l.add("producer.override.acks=" + acks + " of " + c.Name + " loses events when a broker fails: set it to all")
	}
}

// checkOrder adds to l the settings that can reorder events.
func (c *Connector) checkOrder(l *Link) {
	inFlight, err := strconv.Atoi(c.Config["producer.override.max.in.flight.requests.per.connection"])
	if err == nil && inFlight > 1 && !c.enabled("producer.override.enable.idempotence") {
		l.add(fmt.Sprintf("%s has %d requests in flight, so retries can reorder events: set producer.override.enable.idempotence=true", c.Name, inFlight))
	}
}

// checkPlacement adds to l the settings that spread a key over several partitions.
func (c *Connector) checkPlacement(l *Link) {
	setting, placements := c.router("table.fields.additional.placement")
	for placement := range strings.SplitSeq(placements, ",") {
		if column, to, _ := strings.Cut(strings.TrimSpace(placement), ":"); to == "partition" {
			l.add("the column " + column + " chooses the partition (" + setting + " of " + c.Name + "): let the key choose it")
		}
	}
	if class := c.Config["producer.override.partitioner.class"]; class != "" {
		l.add("producer.override.partitioner.class of " + c.Name + " is " + class + ": let the key choose the partition")
	}
	if c.enabled("producer.override.partitioner.ignore.keys") {
		l.add("producer.override.partitioner.ignore.keys=true of " + c.Name + " spreads each key over all partitions: remove it")
	}
}

// survivesFailover checks the replication slots of PostgreSQL connectors; ok is false if there are none. It
// never reports OK, because that depends on the servers' settings. A missing slot.failover is only a warning:
// without database credentials, it is unknown whether there is a standby.
func survivesFailover(connectors []Connector) (l Link, ok bool) {
	l = Link{Name: "survives a failover", State: NotSeen}
	var lost []string
	for _, c := range connectors {
		if c.is("PostgresConnector") {
			ok = true
			if !c.enabled("slot.failover") {
				lost = append(lost, c.Name)
			}
		}
	}
	l.Text = "slot.failover is set, but works only on PostgreSQL 17 or later, with a synced slot on the standby and synchronized_standby_slots on the primary: see docs/reference/outbox.md#failover"
	if len(lost) > 0 {
		l.State = Warning
		l.Text = "a PostgreSQL failover loses the replication slot of " + strings.Join(lost, ", ") +
			" and its unsent events: on version 17 or later, set slot.failover=true and alter the existing slot as in docs/reference/outbox.md#failover"
	}
	return l, ok
}

// is reports whether the connector has a class. Kafka Connect also accepts the simple name of a
// class, with or without "Connector".
func (c *Connector) is(class string) bool {
	name := strings.TrimSpace(c.Config["connector.class"])
	name = name[strings.LastIndex(name, ".")+1:]
	return name == class || name+"Connector" == class
}

func (c *Connector) enabled(setting string) bool {
	return strings.EqualFold(strings.TrimSpace(c.Config[setting]), "true")
}

// router returns the name and value of a setting of the connector's outbox router. The value is ""
// if it has none. MongoDB's router says "collection" where the others say "table".
func (c *Connector) router(setting string) (name, value string) {
	for alias := range strings.SplitSeq(c.Config["transforms"], ",") {
		prefix := "transforms." + strings.TrimSpace(alias) + "."
		switch class := strings.TrimSpace(c.Config[prefix+"type"]); {
		case strings.HasSuffix(class, ".outbox.EventRouter"):
			return setting, c.Config[prefix+setting]
		case strings.HasSuffix(class, ".outbox.MongoEventRouter"):
			name = strings.Replace(setting, "table.", "collection.", 1)
			return name, c.Config[prefix+name]
		}
	}
	return setting, ""
}

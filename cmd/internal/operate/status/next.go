package status

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"deliverystat/cmd/internal/config"
	"deliverystat/health/warnings"
	"deliverystat/kafka/sourceprogress"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors/topics"
)

// commandFor returns the first step for a warning, whose text has the whole repair. Where the repair needs a
// decision, the command shows the evidence and changes nothing.
func (in *inspection) commandFor(w *model.Warning) string {
	if w.Reason == string(model.CauseMixedKeys) { // the comparison lists the deliveries that have two rows
		return in.reconcile()
	}
	switch w.Type {
	case warnings.EventsRefused, warnings.EventsMisplaced:
		return in.parsed.NextCommand("dead-letters list")
	case warnings.UnknownStatuses: // the counts do not say which source has sent a status
		return in.checkAllProfiles()
	case warnings.EventsIgnored, warnings.FieldMissing, warnings.EventTimeShifted:
		return in.checkProfile(w.Source)
	case warnings.SettingsDiffer, warnings.ClosedInexact:
		return in.parsed.NextCommand("topics check")
	case warnings.SourceUnverified:
		return in.parsed.NextCommand("topics acls")
	case warnings.SourceUnavailable:
		if w.Reason == string(model.SourceNotFound) {
			return in.listTopics()
		}
		if w.Reason == string(model.SourceStalled) {
			return in.readiness()
		}
		return in.serve()
	}
	switch repair := warnings.Describing(w).Repair; {
	case repair == warnings.RereadAll, repair == warnings.RereadSummaries, warnings.NeedsRereadFirst(w):
		return in.parsed.NextCommand("reread")
	case repair == warnings.RereadOffsets:
		return in.parsed.NextCommand("reread", in.eventsTopic(w.Source))
	default:
		return in.repair()
	}
}

// serve never advises a second deployment to start on the topics of the first, which would merge their counts.
func (in *inspection) serve() string {
	if in.otherDeployment {
		return in.parsed.NextCommand("status") + " --topic-prefix=" + in.settings.Names()[0] + "."
	}
	if in.needsAllowUnsafe {
		return in.parsed.NextCommand("serve") + " --allow-unsafe"
	}
	return in.parsed.NextCommand("serve")
}

func (in *inspection) createTopics(args ...string) string {
	return topics.OnBrokers(in.parsed.NextCommand("topics create", args...), in.cluster.Size())
}

func (in *inspection) reconcile(args ...string) string {
	return in.parsed.NextCommand("reconcile", append([]string{corrections.ExportFile, "--as-of=now"}, args...)...)
}

// repair only lists the differences if a person has to check the export first.
func (in *inspection) repair() string {
	if in.repairMayHarm {
		return in.reconcile()
	}
	return in.reconcile("--repair")
}

// eventsTopic returns the topic to which the producers write: the given source, or else the first source, or else the input.
func (in *inspection) eventsTopic(source string) string {
	if source == "" && len(in.report.Sources) > 0 {
		return in.report.Sources[0].Topic
	}
	return cmp.Or(source, in.topics.Events)
}

func (in *inspection) checkProfile(source string) string {
	topic := in.eventsTopic(source)
	return in.parsed.NextCommand("profile check", in.profileOf(topic), "--topic="+topic)
}

// checkAllProfiles returns a command line that checks each source with its profile.
func (in *inspection) checkAllProfiles() string {
	sources := map[string][]string{} // by profile
	for _, s := range in.report.Sources {
		profile := in.profileOf(s.Topic)
		sources[profile] = append(sources[profile], s.Topic)
	}
	var commands []string
	for _, profile := range slices.Sorted(maps.Keys(sources)) {
		commands = append(commands, in.parsed.NextCommand("profile check", profile, "--topic="+strings.Join(sources[profile], ",")))
	}
	return cmp.Or(strings.Join(commands, "; "), in.checkProfile(""))
}

func (in *inspection) profileOf(topic string) string {
	for _, s := range in.settings.SourceList() {
		if s.Topic == topic && s.Profile != "" {
			return s.Profile
		}
	}
	return in.settings.Profile
}

func (in *inspection) listTopics() string {
	words := []string{"kafka-topics.sh", "--bootstrap-server", strings.Join(in.settings.KafkaBrokers, ","), "--list"}
	return config.Quoted(append(words, in.settings.ToolFlags()...)...)
}

// describeProducers returns the command that shows the producer ID of an open transaction.
func (in *inspection) describeProducers(t sourceprogress.Transaction) string {
	return in.transactionsTool() + " " + config.Quoted("describe-producers", "--topic", t.Topic, "--partition", strconv.Itoa(int(t.Partition)))
}

func (in *inspection) transactionsTool() string {
	return in.settings.TransactionsTool(in.settings.KafkaBrokers)
}

// readiness returns the request for the readiness of a replica on this machine.
func (in *inspection) readiness() string {
	host, port, _ := net.SplitHostPort(in.settings.AdminAddress) // serve has checked the address
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	return config.Quoted("curl", "http://"+net.JoinHostPort(host, port)+"/readyz")
}

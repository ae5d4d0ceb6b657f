package config

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"deliverystat/api/access"
	"deliverystat/internal/humanize"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
	"deliverystat/operations/inspect/acl"
)

// Roles of a process.
const (
	RoleProcessors = "processors" // owns partitions, writes the tables
	RoleAPI        = "api"        // follows the tables, serves HTTP
	RoleCounts     = "counts"     // follows only the counts table, and serves what needs no rows; api includes it
)

// Serve has the flags that serve and demo share. Standby is off by default, because without the api
// role it doubles what a replica reads and stores.
type Serve struct {
	Naming
	Format
	Semantics
	Safety
	Sourcing
	SchemaRegistry
	SignIn
	Notifications

	Roles             []string      `help:"Roles of this replica, comma-separated: processors (counts the events), api (serves the API and the board), counts (serves only the routes that need no delivery rows)." default:"processors,api" oneof:"processors,api,counts" group:"Replica"`
	Standby           bool          `help:"Keep state stores for the partitions of other replicas, so that a failover is faster. The api role always keeps these stores. Needs disk space and CPU for a copy of all rows and endings." group:"Replica"`
	SessionTimeout    time.Duration `help:"Consumer group session timeout: a replica without heartbeats for this long loses its partitions." default:"30s" group:"Replica"`
	CommitInterval    time.Duration `help:"Fixed interval between transaction commits; commits that are fast come up to twice as often. By default, the interval follows the traffic: 50ms for a lone event or a high rate, and up to 375ms for a steady low rate. In a backlog, commits can be 5s apart." placeholder:"DURATION" group:"Replica"`
	AuditInterval     time.Duration `help:"Interval between audits; 0 for no audits. An audit recounts the rows of each partition, and compares the result with the partition's counts." default:"1h" group:"Replica"`
	RejectedThreshold float64       `help:"Raise the warning events_refused when this percentage of a topic's events is rejected in an hour or a day. Fewer than three rejected events raise no warning." default:"1" placeholder:"PERCENT" group:"Replica"`

	Staleness // here, because the help lists flags in the order of the fields

	MaxStaleness      time.Duration `help:"Stop exporting the count gauges while the counts may be older than this." default:"5m" group:"HTTP API"`
	TimeZone          string        `help:"Time zone, such as Asia/Seoul, of the day on the board, in the metrics and in Grafana, and of the opening hours that notifications learn. The default is UTC, and on the board the zone of the browser. The zone does not affect how event times are read." placeholder:"ZONE" group:"HTTP API"`
	StuckAfter        string        `help:"Default stuck threshold, the longest time that a live delivery may stay in one status: one duration, or comma-separated STATUS=DURATION pairs." default:"30m" placeholder:"DURATION|STATUS=DURATION,…" group:"HTTP API"`
	AcceptNewMeaning  bool          `help:"Accept settings that change what events mean. The change applies once all processors have restarted with this flag." group:"Counting"`
	APITokenFile      string        `name:"api-token-file" help:"File of API bearer tokens. Each line is TOKEN (read-only) or TOKEN NAME ACCESS, where ACCESS is read, write, close or write,close. A changed file is reloaded. A file with only comments denies all requests." placeholder:"FILE" group:"HTTP API"`
	APIAllowAnonymous bool          `name:"api-allow-anonymous" help:"Let everybody who reaches --http-address read all deliveries without a credential, also from other machines. Has no effect with --api-token-file or --api-jwt-issuer." group:"HTTP API"`
	APIAllowedOrigins []string      `name:"api-allowed-origins" help:"Allowed CORS origins, comma-separated, such as https://wall.example. These origins get read-only access." placeholder:"ORIGIN" group:"HTTP API"`
	APIPublicOrigin   string        `name:"api-public-origin" help:"Public origin of the board, such as https://deliveries.example. Set it if a reverse proxy rewrites the Host header, or forwards requests to an API on loopback that has no credential." placeholder:"ORIGIN" group:"HTTP API"`
	NotifyDelay       time.Duration `help:"How long a notification waits for delayed events. Choose more than the usual delay of your events." default:"1m" group:"Notifications"`
	DrainDelay        time.Duration `help:"How long a stopping replica keeps serving requests after its readiness probe starts to fail." default:"0s" group:"Replica"`
}

// QuietInterval is the time between probes, and limits the time between commits at a steady low rate of events. Both add to the
// staleness, so the interval stays far below the staleness that the user accepts.
func (s *Serve) QuietInterval() time.Duration {
	return min(time.Second, s.StaleAfter/10, s.MaxStaleness/10)
}

// CommitIntervals returns the interval between commits, and the longer one between commits of few events. The second is 0 if
// the user has chosen the first.
func (s *Serve) CommitIntervals() (usual, small time.Duration) {
	if s.CommitInterval != 0 {
		return s.CommitInterval, 0
	}
	return 50 * time.Millisecond, min(375*time.Millisecond, s.QuietInterval())
}

// Instance names one replica and its disk.
type Instance struct {
	InstanceID string `help:"Name of this replica, unique and stable across restarts (default: the host name)." placeholder:"NAME" group:"Replica"`
	StateDir   string `help:"Directory of the local state stores." default:"./state" placeholder:"DIR" group:"Replica"`
}

var instanceName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,200}$`)

// Check implements [Checker].
func (i *Instance) Check(problems *Problems) {
	if i.InstanceID != "" {
		CheckInstance(i.InstanceID, problems)
	}
	if i.StateDir == "" {
		problems.Add("state-dir", "required")
	}
}

// CheckInstance reports a problem if name is not a valid instance ID.
func CheckInstance(name string, problems *Problems) {
	switch {
	case name == "":
		problems.Add("instance-id", "required")
	case !instanceName.MatchString(name):
		problems.Add("instance-id", "want letters, digits, dots, hyphens and underscores, got %q", name)
	}
}

// Name returns the effective instance ID.
func (i *Instance) Name() string {
	host, _ := os.Hostname() // "" after an error
	return cmp.Or(i.InstanceID, host, "deliverystat")
}

// Check implements [Checker].
func (s *Serve) Check(problems *Problems) {
	s.Naming.Check(problems)
	s.Format.Check(problems)
	s.CheckUnless(s.AllowUnsafe, problems)
	s.CheckSources(s.Topics(), problems)
	s.CheckSourceProfiles(problems)
	s.SchemaRegistry.Check(problems)
	s.SignIn.Check(problems)
	if len(s.SchemaRegistryURL) > 0 && len(s.Sources) == 0 {
		problems.Add("schema-registry-url", "applies only to --sources: list the topic there, and set --events-topic to another topic")
	}
	if len(s.Roles) == 0 {
		problems.Add("roles", "want at least one of processors, api, counts")
	}
	atLeast := func(flag string, got, minimum time.Duration) {
		if got < minimum {
			problems.Add(flag, "want at least %v, got %v", minimum, got)
		}
	}
	atLeast("session-timeout", s.SessionTimeout, 6*time.Second)
	if s.CommitInterval != 0 {
		atLeast("commit-interval", s.CommitInterval, time.Millisecond)
	}
	if s.AuditInterval != 0 {
		atLeast("audit-interval", s.AuditInterval, time.Second)
	}
	atLeast("stale-after", s.StaleAfter, 100*time.Millisecond)
	atLeast("max-staleness", s.MaxStaleness, 100*time.Millisecond)
	atLeast("drain-delay", s.DrainDelay, 0)
	if s.NotifyDelay < 0 || s.NotifyDelay > 24*time.Hour {
		problems.Add("notify-delay", "want 0s to 24h, got %v", s.NotifyDelay)
	}
	if s.CheckNotify(s.Topics(), s.Names(), problems); s.Notify && s.Has(RoleProcessors) && !s.Has(RoleAPI) {
		problems.Add("notify", "a processor needs the deliveries of all partitions to write notifications: set --roles=processors,api")
	}
	if !(s.RejectedThreshold > 0 && s.RejectedThreshold <= 100) { // also NaN
		problems.Add("rejected-threshold", "want a percentage above 0 and at most 100, got %v", s.RejectedThreshold)
	}
	if s.CommitInterval > 10*time.Second {
		problems.Add("commit-interval", "want at most 10s, got %v", s.CommitInterval)
	}
	if s.DrainDelay > 30*time.Second {
		problems.Add("drain-delay", "want at most 30s, got %v", s.DrainDelay)
	}
	CheckTimeZone(s.TimeZone, problems)
	if profile, err := s.read(); err == nil { // otherwise its statuses are unknown
		_, err = s.Stuck(profile.Lifecycle())
		problems.AddError("stuck-after", err)
	}
	if s.APITokenFile != "" {
		if _, err := access.ReadTokens(s.APITokenFile); err != nil && !errors.Is(err, access.ErrNoTokens) {
			problems.Add("api-token-file", "%v", err)
		}
	}
	if s.APIPublicOrigin != "" {
		problems.AddError("api-public-origin", access.CheckOrigin(s.APIPublicOrigin))
	}
	for _, origin := range s.APIAllowedOrigins {
		problems.AddError("api-allowed-origins", access.CheckOrigin(origin))
	}
}

// Has reports whether the process has a role. The role api includes counts.
func (s *Serve) Has(role string) bool {
	return slices.Contains(s.Roles, role) || role == RoleCounts && slices.Contains(s.Roles, RoleAPI)
}

// Deployment returns the facts that determine which ACLs a replica needs.
func (s *Serve) Deployment() acl.Deployment {
	return acl.Deployment{
		Topics: s.Topics(), Sources: s.Names(), Notify: s.Notify,
		Processors: s.Has(RoleProcessors), API: s.Has(RoleAPI), Counts: s.Has(RoleCounts),
	}
}

// Stuck returns the default threshold of each live status. With STATUS=DURATION pairs, the other
// statuses have none.
func (s *Serve) Stuck(l *model.Lifecycle) (map[model.Status]time.Duration, error) {
	stuck := map[model.Status]time.Duration{}
	if !strings.Contains(s.StuckAfter, "=") {
		d, err := humanize.ParseDuration(s.StuckAfter)
		if err != nil || d <= 0 {
			return nil, fmt.Errorf("want a positive duration such as 30m, or STATUS=DURATION,…, got %q", s.StuckAfter)
		}
		for i := range l.Len() {
			if status := model.Status(i); !l.Terminal(status) {
				stuck[status] = d
			}
		}
		return stuck, nil
	}
	for item := range strings.SplitSeq(s.StuckAfter, ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(item), "=")
		status, ok := l.Find(name)
		if !ok || l.Terminal(status) {
			return nil, fmt.Errorf("%q is not a live status", name)
		}
		d, err := humanize.ParseDuration(value)
		if err != nil || d <= 0 {
			return nil, fmt.Errorf("%s: want a positive duration, got %q", name, value)
		}
		stuck[status] = d
	}
	return stuck, nil
}

// CheckTimeZone checks the flag --time-zone, for which "" means UTC.
func CheckTimeZone(name string, problems *Problems) {
	if name != "" && timeparse.Zone(name) == nil {
		problems.Add("time-zone", "want the name of a time zone, such as Asia/Seoul or UTC, got %q", name)
	}
}

package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/api"
	"deliverystat/api/access"
	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/input"
	"deliverystat/codecs/schemas"
	"deliverystat/counting"
	"deliverystat/desk/store"
	"deliverystat/health/warnings"
	"deliverystat/internal/timeparse"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/notify/notifier"
	"deliverystat/operations/exit"
	"deliverystat/processors"
	"deliverystat/processors/republish"
	"deliverystat/views"
	"deliverystat/views/history"
)

// Service is one replica.
type Service struct {
	o           Options
	log         *slog.Logger
	topics      model.Topics
	settings    *counting.Settings
	rollout     *processors.Rollout // set by checkSettings
	decoder     *input.Decoder
	sourcesHash uint64
	registry    *prometheus.Registry
	observer    *observer
	counted     *processors.Metrics // nil without the role processors

	republished *republish.Metrics // nil without sources
	schemas     *schemas.Registry  // nil without a schema registry, or sources to read with it

	stores *tablestore.Stores // the local state stores
	views  *views.Replica     // it has Deliveries only with the role api
	desk   *store.Store       // nil without the role counts; never written without the role api
	api    *api.API           // nil without the role counts
	signIn *access.Verifier   // nil without --api-jwt-issuer

	sourceDecoders map[string]*input.Decoder // by topic; set by checkSettings

	forwarding *forwarding // nil without the role processors, or if the input has not its default name; set by prepare

	// unusedTable says that a change was accepted only because the table had never counted; set by checkSettings.
	unusedTable bool

	createTopics        string // Options.CreateTopics for this cluster; set by prepare
	otherDeploymentNote string // says whose topics these are, if that seems to be another deployment; set by prepare

	silences warnings.Cache

	history  *history.History // nil without the role counts
	notifier *notifier.Writer // nil without --notify or the role processors

	stateLock    *os.File
	instanceLock *os.File // nil if the instance ID is not locked; set by prepare

	httpListener, adminListener net.Listener
	httpServer, adminServer     *http.Server

	obstacle atomic.Pointer[string] // why the replica cannot start yet, for the probes; nil unless it is retrying

	started  atomic.Bool // topics are checked, views and processors run
	draining atomic.Bool
	working  atomic.Bool // the processors have recovered once
	// completing is set from the start of a processor with new settings until the rollout has settled.
	completing atomic.Bool

	mu       sync.Mutex
	runtimes map[string]*exactlyonce.Runtime // by group
	sources  map[string]*exactlyonce.Runtime // by group; the processors that republish sources
}

// New wires a service, listens on its addresses and locks its state directory. It does not connect to Kafka.
// ctx bounds the look-up of host names.
func New(ctx context.Context, o Options) (*Service, error) {
	s := &Service{
		o: o, log: o.Logger, topics: o.Topics(),
		registry: prometheus.NewRegistry(), runtimes: map[string]*exactlyonce.Runtime{}, sources: map[string]*exactlyonce.Runtime{},
		stores: tablestore.NewStores(filepath.Join(o.StateDir, tablesFolder), tablestore.FlushInterval, o.Logger),
	}
	var err error
	if s.decoder, err = o.Decoder(); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	if s.sourcesHash, err = o.SourcesHash(); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	if s.settings, err = config.TableSettings(&o.Naming, &o.Format, &o.Semantics, &o.Sourcing); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	s.metrics()
	if err := s.schemaRegistry(); err != nil {
		return nil, err
	}
	if err := s.readers(); err != nil {
		return nil, err
	}
	s.recoveryMetrics() // the registration already reads the views
	if err := s.reserve(ctx); err != nil {
		return nil, exit.With(exit.Usage, errors.Join(err, s.close()))
	}
	return s, nil
}

// readers wires views and API.
func (s *Service) readers() (err error) {
	if s.views, err = s.newViews(); err != nil || !s.o.Has(config.RoleCounts) {
		return err
	}
	var tokens *api.Tokens
	if s.o.APITokenFile != "" {
		if tokens, err = api.NewTokens(s.o.APITokenFile, s.log); err != nil {
			return exit.With(exit.Usage, fmt.Errorf("--api-token-file: %w", err))
		}
	}
	signIn, err := s.newSignIn()
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	stuck, err := s.o.Stuck(s.settings.Lifecycle)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	desk := store.Config{
		Topic:     store.Topic{Client: s.o.Client, Name: s.topics.Desk, Writer: s.topics.DeskWriter()},
		Lifecycle: s.settings.Lifecycle, Defaults: stuck, Logger: s.log,
	}
	if s.o.Has(config.RoleAPI) {
		desk.MayWrite = s.mayWriteDesk
	}
	s.desk = store.New(desk)
	s.history = &history.History{}
	dimensionLabels, deliveryURL := s.o.Display()
	options := api.Options{
		DimensionLabels: dimensionLabels, AttributeLabels: attributeLabels(&s.o.Serve), DeliveryURL: deliveryURL, TimeZone: s.o.TimeZone,
		Counts: s.views.Counts, Freshness: s.views.Freshness, History: s.history,
		Sources: s.views.Sources, Refresh: s.views.Refresh, Warnings: s.warningsOf, Interrupted: s.interruptedOf, CountsOnly: !s.o.Has(config.RoleAPI),
		Lifecycle: s.settings.Lifecycle, Dimensions: s.o.Dimensions, ClosedWindow: s.settings.Lateness,
		StaleAfter: s.o.StaleAfter, MaxStaleness: s.o.MaxStaleness, Replica: s.o.Name(), StuckAfter: stuck, AbandonAfter: s.settings.AbandonAfter,
		Desk: s.desk, OpenToAll: s.o.OpenToAll, AllowedOrigins: s.o.APIAllowedOrigins, PublicOrigin: s.o.APIPublicOrigin,
		LoopbackOnly: s.o.LoopbackOnly(), Tokens: tokens, SignIn: signIn, SignInHeader: s.o.APIJWTHeader, Registerer: s.registry, Logger: s.log,
	}
	_, options.SmallCommitInterval = s.o.CommitIntervals()
	if d := s.views.Deliveries; d != nil {
		options.Deliveries, options.Groups, options.HasPromises, options.Incidents = d, d.Groups, d.HasPromises, d.Incidents
		options.RowsPosition, options.Closer, options.AttributeNames = d.Position, closer{s}, d.AttributeNames
		options.ClosedAttributeNames, options.Flow, options.KeptSince = d.ClosedAttributeNames, d.Flow, d.KeptSince
		s.deskMetrics()
	}
	if s.api, err = api.New(options); err != nil {
		return err
	}
	s.warningMetrics()
	s.comparisonMetrics()
	if s.o.Notify && s.o.Has(config.RoleProcessors) {
		s.notifier = s.newNotifier()
	}
	s.registry.MustRegister(views.NewCollector(views.CollectorConfig{
		Replica: s.views, Lifecycle: s.settings.Lifecycle, Dimensions: s.settings.Dimensions,
		Limits: s.settledThresholds, MaxStaleness: s.o.MaxStaleness, Zone: timeparse.Zone(s.o.TimeZone),
	}))
	return nil
}

func (s *Service) viewsConfig() views.Config {
	_, small := s.o.CommitIntervals()
	return views.Config{
		Client: s.o.Client, Topics: s.topics, Settings: s.settings, Stores: s.stores, Logger: s.log, Dir: s.o.StateDir,
		Sources: s.o.Names(), StaleAfter: s.o.StaleAfter, Serving: s.o.Has(config.RoleCounts), OmitGroups: true,
		IdleInterval: s.o.QuietInterval(), SmallCommitInterval: small,
	}
}

// newViews returns the views that the roles need. Processors need the counts for the history and for rollouts.
func (s *Service) newViews() (*views.Replica, error) {
	cfg := s.viewsConfig()
	if s.o.Copy != nil {
		cfg.SourceAge = s.o.Copy.Age
	}
	if s.o.Has(config.RoleAPI) {
		return views.New(cfg)
	}
	alone, err := views.NewCountsAlone(cfg)
	return (*views.Replica)(alone), err
}

// HTTPAddress returns the address that the API listens on, "" if there is none.
func (s *Service) HTTPAddress() string {
	if s.httpListener == nil {
		return ""
	}
	return s.httpListener.Addr().String()
}

// AdminAddress returns the address that the admin server listens on.
func (s *Service) AdminAddress() string { return s.adminListener.Addr().String() }

// Gather returns the metrics registry of the service.
func (s *Service) Gather() prometheus.Gatherer { return s.registry }

// HasDelivery reports whether the API knows a delivery by now. It requires the role api.
func (s *Service) HasDelivery(id string) bool {
	_, _, found, ready := s.views.Deliveries.Get(id)
	return found && ready
}

// Ready reports whether the service has recovered and is not shutting down.
func (s *Service) Ready() bool {
	return !slices.ContainsFunc(s.readyChecks(), func(c api.Check) bool { return !c.OK && !c.Warning })
}

// prepareProcessors wires the processors, once the input's partitions are known.
func (s *Service) prepareProcessors(partitions int32) error {
	base := exactlyonce.Config{
		Client: s.o.Client, Instance: s.o.Name(), Stores: s.stores,
		Standby:        s.o.Standby || s.o.Has(config.RoleAPI), // views follow the tables, but not the endings
		SessionTimeout: s.o.SessionTimeout, Observer: s.observer, Logger: s.log,
	}
	base.CommitInterval, base.SmallCommitInterval = s.o.CommitIntervals()
	rows := base
	if len(s.o.SourceList()) == 1 { // else the backlog of one would delay the events of the others
		rows.UpstreamBehind = s.sourcesBehind
	}
	if s.o.Has(config.RoleAPI) {
		rows.AwaitReaders = s.views.Deliveries.AwaitIndex
	}
	cfg := processors.LatestDeliveryConfig{
		Runtime: rows, Topics: s.topics, Settings: s.settings, Decoder: s.decoder,
		Metrics: s.counted, Sources: s.o.Deployment().Sources, AcceptNewMeaning: s.o.AcceptNewMeaning || s.unusedTable,
		AuditEvery: s.o.AuditInterval, SourcesHash: s.sourcesHash, SourceDecoders: s.sourceDecoders, Rollout: s.rollout,
	}
	if s.forwarding != nil {
		cfg.Forwarding, cfg.Runtime.Refused = s.forwarding, s.noteRefusal
	}
	deliveries, err := processors.NewLatestDelivery(cfg)
	if err != nil {
		return err
	}
	tallies := base
	tallies.Client = base.Client.FromLeaders()
	counts, err := processors.NewCountPerStatus(processors.CountPerStatusConfig{
		Runtime: tallies, Topics: s.topics, InputPartitions: partitions, Settings: s.settings, RejectedThreshold: s.o.RejectedThreshold,
	})
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.runtimes[s.topics.DeliveryGroup], s.runtimes[s.topics.CountsGroup] = deliveries, counts
	return s.prepareSources(base, partitions)
}

// prepareSources wires the processors that republish the sources.
func (s *Service) prepareSources(base exactlyonce.Config, inputPartitions int32) error {
	// The input has its own allowance, so that the sources do not delay a write for which a client waits with min_position.
	base.ShareSmallCommits(base.SmallCommitInterval)
	for topic, decoder := range s.sourceDecoders {
		cfg := processors.NormalizeConfig{
			Runtime: base, Topics: s.topics, Source: topic, Settings: s.settings,
			Decoder: decoder, Metrics: s.republished, SourceCheckpoints: s.checkpoints(),
			InputPartitions: inputPartitions, SourcesHash: s.sourcesHash,
		}
		if s.schemas != nil {
			cfg.Schemas = s.schemas
		}
		runtime, err := processors.NewNormalize(cfg)
		if err != nil {
			return err
		}
		s.sources[s.topics.NormalizeGroup(topic)] = runtime
	}
	return nil
}

// sourcesBehind reports whether this replica is working off the backlog of a source.
func (s *Service) sourcesBehind() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, source := range s.sources {
		if source.Behind() {
			return true
		}
	}
	return false
}

// groups returns the runtimes of latest-delivery and count-per-status, by group.
func (s *Service) groups() map[string]*exactlyonce.Runtime {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.runtimes)
}

// allGroups is groups with the runtimes of the sources. One of those may lack its topic without
// stopping the others.
func (s *Service) allGroups() map[string]*exactlyonce.Runtime {
	all := s.groups()
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(all, s.sources)
	return all
}

// explain adds an exit code and advice to the error of a processor.
func (s *Service) explain(group string, err error) error {
	switch settings, differ := errors.AsType[*counting.SettingsError](err); {
	case differ:
		return exit.With(exit.Usage, fmt.Errorf("processor %s: %w; start with the settings of the table, and with a release that knows them", group, settings))
	case errors.Is(err, sarama.ErrInvalidSessionTimeout):
		return exit.With(exit.Usage, fmt.Errorf(
			"--session-timeout=%v is outside the range that the brokers allow: see group.min.session.timeout.ms and group.max.session.timeout.ms", s.o.SessionTimeout))
	case errors.Is(err, exactlyonce.ErrFencedInstance):
		return fmt.Errorf("processor %s: %w: every replica needs a unique --instance-id; this one uses %q", group, err, s.o.Name())
	default:
		return fmt.Errorf("processor %s: %w", group, err)
	}
}

// The shutdown timeouts. They total less than 10 s, the default grace period of container runtimes. A
// timeout has the effect of a crash, and loses no data. Processors, views and stores also get the time that earlier
// components did not use, because a busy broker or disk can need seconds.
const (
	apiGrace       = time.Second
	processorGrace = 6 * time.Second
	viewGrace      = 200 * time.Millisecond
	maxViewGrace   = 1200 * time.Millisecond // leaves the rest to the stores
	diskGrace      = 300 * time.Millisecond
	adminGrace     = 500 * time.Millisecond
	margin         = 500 * time.Millisecond // for a server to close its remaining connections
)

// MaxStopTime is the longest time that [Service.Run] takes after its context ends, excluding the drain
// delay.
const MaxStopTime = apiGrace + margin + processorGrace + viewGrace + diskGrace + adminGrace + margin

// Build identifies the binary.
type Build struct{ Version, Revision, GoVersion string }

// Options configure a service.
type Options struct {
	config.Serve
	config.Instance
	config.Listen

	Client       kafka.ClientConfig
	Effective    map[string]string // the effective settings, for /config
	Given        map[string]string // those that the user has set, for the log
	CreateTopics string            // the command line that makes the topics
	PrintACLs    string            // the command line that prints the ACLs
	OpenToAll    bool              // without tokens, allow writes by everybody
	FromFile     bool              // the events are those of a file, whose end is no silence
	Loading      func() bool       // reports whether the input still lacks events of the past; may be nil
	Copy         Copy              // nil unless the only source is a copy
	Build        Build
	Logger       *slog.Logger

	TransactionsTool string // the command line of kafka-transactions.sh, without its action

	Reword func(detail string) string // changes the detail of each warning, for the demo; may be nil
}

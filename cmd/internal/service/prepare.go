package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/codecs/input"
	"deliverystat/health/warnings"
	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/acl"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
	"deliverystat/processors/topics"
)

// prepare waits for Kafka, checks the ACLs, topics and settings, and returns the partition count of the
// input. It retries Kafka errors, so an error is a misconfiguration, or that of ctx. It creates no
// topics: wrong topic settings silently corrupt counts, so that is left to topics create.
func (s *Service) prepare(ctx context.Context) (partitions int32, err error) {
	const pause = time.Second
	defer s.obstacle.Store(nil)
	s.checkSchemaRegistry(ctx)
	for {
		partitions, err = s.inspectCluster(ctx)
		if err == nil || ctx.Err() != nil || exit.Code(err) == exit.Usage || errors.Is(err, errInstanceInUse) {
			return partitions, err
		}
		s.obstacle.Store(new(err.Error()))
		s.log.Warn("failed to check the topics; retrying", "err", err)
		if err := backoff.Pause(ctx, pause); err != nil {
			return 0, err
		}
	}
}

func (s *Service) inspectCluster(ctx context.Context) (partitions int32, err error) {
	cluster, err := brokers.Await(ctx, s.o.Client, s.log, func() { s.obstacle.Store(new(waitingForKafka)) })
	if err != nil {
		return 0, err
	}
	defer cluster.Close()
	if err := s.lockInstance(cluster); err != nil {
		return 0, err
	}
	s.createTopics = topics.OnBrokers(s.o.CreateTopics, cluster.Size())
	if err := s.checkAccess(cluster); err != nil {
		return 0, err
	}
	window := topics.Window{Lateness: s.settings.Lateness, AbandonAfter: s.settings.AbandonAfter}
	specs := s.topicSpecs(window)
	existing, err := topics.Describe(cluster.Admin, specs)
	if err != nil {
		return 0, err
	}
	findings := topics.Inspect(specs, existing, window)
	s.noteOtherDeployment(ctx, cluster)
	if !s.usesRows() {
		// The checks below read the delivery table. The counts show what they would find, as the warnings
		// settings_differ and input_repartitioned.
		if err := s.checkFindings(cluster, findings); err != nil {
			return 0, exit.With(exit.Usage, err)
		}
		s.logDisabledFeatures(cluster, findings)
		return existing[s.topics.Events].Partitions, nil
	}
	unchecked := table.CheckPartitions(ctx, cluster.Client, &s.topics)
	if added, ok := errors.AsType[*model.PartitionsError](unchecked); ok {
		// Report only this: the advice for other findings would lead to a wrong repair.
		return 0, exit.With(exit.Usage, fmt.Errorf("cannot use topic %s: %w", s.topics.DeliveryTable, added))
	}
	if err := s.checkFindings(cluster, findings); err != nil {
		return 0, exit.With(exit.Usage, err)
	}
	if unchecked != nil {
		return 0, unchecked
	}
	partitions = existing[s.topics.Events].Partitions
	if s.o.Has(config.RoleProcessors) {
		if err = s.prepareForwarding(cluster.Client, existing[s.topics.Events]); err == nil {
			err = s.checkKeys(ctx, cluster, partitions)
		}
	}
	if err == nil {
		err = s.checkSettings(ctx, cluster, partitions)
	}
	if err == nil {
		s.logDisabledFeatures(cluster, findings)
		for _, f := range topics.CompactedSources(cluster.Admin, s.o.Names()) {
			s.log.Info("a compacted source can lose events", "topic", f.Topic, "finding", f.Text)
		}
	}
	return partitions, err
}

// noteOtherDeployment only logs, because the replacement of a deployment's only source looks the same and must start.
func (s *Service) noteOtherDeployment(ctx context.Context, cluster *brokers.Cluster) {
	note := brokers.OtherDeployment(ctx, cluster, s.topics, s.o.Names())
	if note != "" && note != s.otherDeploymentNote {
		s.log.Warn("the topics may belong to another deployment", "finding", note)
	}
	s.otherDeploymentNote = note
}

// usesRows reports whether a role of this replica reads the delivery table.
func (s *Service) usesRows() bool { return s.o.Has(config.RoleProcessors) || s.o.Has(config.RoleAPI) }

// topicSpecs returns the topics that the roles of this replica use.
func (s *Service) topicSpecs(window topics.Window) []topics.Spec {
	specs := topics.WithSources(topics.Specs(s.topics, window, topics.DefaultReplicas), s.o.Names())
	if s.o.Notify {
		specs = topics.WithNotifications(specs, s.topics)
	}
	if !s.o.Has(config.RoleProcessors) {
		specs = topics.ReadOnly(specs)
	}
	return slices.DeleteFunc(specs, func(spec topics.Spec) bool {
		return spec.Name == s.topics.Desk && !s.o.Has(config.RoleCounts) || spec.Name == s.topics.DeliveryTable && !s.usesRows()
	})
}

// checkAccess returns an error that lists all missing required ACLs.
func (s *Service) checkAccess(cluster *brokers.Cluster) error {
	err := cluster.RequireAccess(s.o.Deployment(), s.o.PrintACLs)
	if errors.As(err, new(*acl.MissingError)) {
		return exit.With(exit.Usage, err)
	}
	return err
}

// checkFindings logs warnings, and returns all other findings as one error that names the command to
// repair them.
func (s *Service) checkFindings(cluster *brokers.Cluster, findings []topics.Finding) error {
	var accepted, tolerated, failures []topics.Finding
	for _, f := range findings {
		switch {
		case f.Missing && f.Without != "": // see logDisabledFeatures
		case f.Weight == topics.Unsafe && s.o.AllowUnsafe:
			accepted = append(accepted, f)
		case f.Weight == topics.Warning, f.Without != "":
			tolerated = append(tolerated, f)
		default:
			failures = append(failures, f)
		}
	}
	for _, f := range deployment.ByCause(accepted) {
		s.log.Info("unsafe topic accepted", "topic", f.Topic, "finding", f.Text)
	}
	for _, f := range deployment.ByCause(tolerated) {
		s.log.Warn("topic is misconfigured; continuing", "topic", f.Topic, "finding", f.Text)
	}
	var problems []string
	var missing, unsafe, broken bool
	for _, f := range deployment.ByCause(failures) {
		missing, unsafe = missing || f.Missing, unsafe || f.Weight == topics.Unsafe
		broken = broken || f.Weight == topics.Broken
		problems = append(problems, f.Text)
	}
	if len(problems) == 0 {
		return nil
	}
	advice := "to print the commands that fix the settings, run: " + s.createTopics + " --dry-run; a table with the wrong partition count must be deleted and recreated while all replicas are stopped"
	switch {
	case missing:
		advice = "create the missing topics with: " + s.createTopics
		if cluster.HasOneBroker() && !s.o.AllowUnsafe {
			advice = config.OneBrokerAdvice + "; " + advice
		}
	case cluster.HasOneBroker() && !broken:
		advice = config.OneBrokerAdvice
	case unsafe:
		advice += " (--allow-unsafe accepts unsafe settings, for development and tests)"
	}
	return fmt.Errorf("topic check failed: %s; %s", strings.Join(problems, "; "), advice)
}

// checkKeys rejects a first start if the keys of the input do not match --key-partitioner, and its events are not
// forwarded: every record would become a dead letter.
func (s *Service) checkKeys(ctx context.Context, cluster *brokers.Cluster, partitions int32) error {
	empty, err := s.tableIsEmpty(cluster, partitions)
	if err != nil || !empty || partitions == 1 {
		return err
	}
	sample, err := topics.TakeSample(ctx, cluster.Client, s.topics.Events, partitions, func(r *kafka.Record) bool {
		return s.sampleKey(r, partitions)
	})
	if err != nil || s.forwards() {
		return err
	}
	placement := topics.Place(sample.Keys, partitions)
	contradicts, better := placement.Contradicts(s.o.Hasher())
	if !contradicts {
		return nil
	}
	var obstacle string
	if s.forwarding != nil {
		obstacle = "; such events are not forwarded, because " + s.forwarding.Obstacle()
	}
	if 2*sample.Foreign > sample.Records {
		return exit.With(exit.Usage, fmt.Errorf("the keys of topic %s are not the delivery IDs, in %d of %d sampled records: %s%s",
			s.topics.Events, sample.Foreign, sample.Records, warnings.AdviceStartOver(s.topics.Events), obstacle))
	}
	advice := "partitions were added, or the producers use an unknown partitioner: " + warnings.AdviceStartOver(s.topics.Events)
	if better != "" {
		advice = "--key-partitioner=" + string(better) + " would match"
	}
	return exit.With(exit.Usage, fmt.Errorf("keys of topic %s do not match --key-partitioner=%s: %d of %d sampled keys are in another partition; %s%s",
		s.topics.Events, s.o.Hasher(), placement.Keys-placement.Right[s.o.Hasher()], placement.Keys, advice, obstacle))
}

// sampleKey reports whether the key of a record is not its delivery ID. It also notes what the processors would learn too
// late: they may meet an event without a key before the table has any wrapped key, and may forget a delivery before
// another partition has forwarded its events.
func (s *Service) sampleKey(r *kafka.Record, partitions int32) (foreign bool) {
	var decoded input.Decoded
	s.decoder.Decode(table.Record(r), &decoded)
	foreign = decoded.Reason == model.KeyMismatch
	if s.forwarding == nil {
		return foreign
	}
	wrapped := decoded.Outcome == input.IsEvent && decoded.Event.DeliveryID != string(r.Key) && !decoded.ForeignKey
	if wrapped {
		s.forwarding.sampledWrapped.Store(true)
	}
	isOld := records.Timestamp(r) < s.settings.AboutToExpire(time.Now().UnixNano())
	if isOld && (foreign || wrapped || records.Misplaced(s.settings, r, &decoded, partitions)) {
		s.forwarding.ExpectOldCopies()
	}
	return foreign
}

// tableIsEmpty reports whether the table has no records. Then the input is read from its beginning,
// regardless of committed offsets.
func (s *Service) tableIsEmpty(cluster *brokers.Cluster, partitions int32) (bool, error) {
	for p := range partitions {
		log := kafka.Log{Client: cluster.Client, Topic: s.topics.DeliveryTable, Partition: p}
		if start, end, err := log.Bounds(); err != nil || end > start {
			return false, err
		}
	}
	return true, nil
}

// logDisabledFeatures logs which topics and ACLs of optional features are missing, and which command
// adds them.
func (s *Service) logDisabledFeatures(cluster *brokers.Cluster, findings []topics.Finding) {
	var forbidden []string // Kafka does not reveal whether these exist
	err := acl.Check(cluster.Client, acl.Optional(s.o.Deployment()))
	if missing, ok := errors.AsType[*acl.MissingError](err); ok {
		for _, p := range missing.Permissions {
			forbidden = append(forbidden, p.Resource.Name)
		}
		s.log.Warn("ACLs for optional features are missing; continuing without these features",
			"finding", missing.Error(), "granted_by", "the output of: "+s.o.PrintACLs)
	} else if err != nil {
		s.log.Info("failed to check the ACLs for optional features", "err", err)
	}
	var absent []string
	for _, f := range findings {
		if f.Missing && f.Without != "" && !slices.Contains(forbidden, f.Topic) {
			absent = append(absent, f.Text)
		}
	}
	if len(absent) > 0 {
		s.log.Warn("topics for optional features are missing; continuing without these features",
			"finding", strings.Join(absent, "; "), "created_by", s.createTopics)
	}
}

package service

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"deliverystat/api"
	"deliverystat/cmd/internal/config"
	"deliverystat/health/warnings"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/hanging"
	"deliverystat/model"
)

// waitingForKafka omits the addresses of the brokers, because the probes need no login.
const waitingForKafka = "waiting for Kafka"

func (s *Service) adminHandler() http.Handler {
	return api.NewAdmin(api.AdminOptions{
		Started: func() []api.Check {
			return []api.Check{s.startCheck("topics_checked", s.started.Load(), waitingForKafka)}
		},
		Ready: s.readyChecks,
		Metrics: promhttp.HandlerFor(s.registry, promhttp.HandlerOpts{
			EnableOpenMetrics: true, Registry: s.registry,
		}),
		Config:     map[string]any{"instance": s.o.Name(), "settings": s.o.Effective},
		Partitions: s.partitions,
		Logger:     s.log,
	})
}

// readyChecks returns the checks of /readyz. Once they pass, only draining makes them fail again.
// Warnings may come and go.
func (s *Service) readyChecks() []api.Check {
	checks := []api.Check{{Name: "not_draining", OK: !s.draining.Load(), Detail: "stopping"}}
	if s.o.Has(config.RoleCounts) {
		ready, reasons := s.views.Ready()
		others := slices.DeleteFunc(s.warnings(), func(w model.Warning) bool { return w.Type == warnings.EventsRefused }) // see events_accepted
		checks = append(checks, s.startCheck("views_recovered", ready, strings.Join(reasons, "; ")), s.deskCheck(), warningsCheck("counts_reliable", others))
	}
	if s.o.Has(config.RoleProcessors) {
		errs := s.processorErrors()
		checks = append(checks,
			s.startCheck("processors_recovered", s.processorsRecovered(), "the state stores are being restored, or the first assignment has not been recovered yet"),
			api.Check{Name: "processors_working", OK: len(errs) == 0, Detail: strings.Join(errs, "; "), Warning: true},
			s.hangingCheck(), s.rolloutCheck(), s.throttlingCheck())
	}
	if s.notifier != nil {
		problem := s.notifier.Problem()
		checks = append(checks, api.Check{Name: "notifications", OK: problem == "", Detail: problem, Warning: true})
	}
	return append(checks, warningsCheck("events_accepted", s.rejectionWarnings()), warningsCheck("dimensions_bounded", s.dimensionWarnings()))
}

// startCheck returns the check of a step of the start. If that cannot begin, the obstacle replaces the detail.
func (s *Service) startCheck(name string, recovered bool, detail string) api.Check {
	if obstacle := s.obstacle.Load(); obstacle != nil {
		detail = *obstacle
	}
	return api.Check{Name: name, OK: recovered, Detail: detail}
}

// processorErrors returns why processors are currently failing. They do not make this replica unready:
// it still serves reads, and other replicas may be working.
func (s *Service) processorErrors() []string {
	var errs []string
	for group, runtime := range s.allGroups() {
		// An error from before the hanging transaction, such as that of the broker's restart, is no longer the cause.
		if err := runtime.Fault(); err != nil && len(runtime.Hanging()) == 0 {
			errs = append(errs, "group "+group+": "+strings.Join(strings.Fields(err.Error()), " "))
		}
	}
	if s.schemas != nil {
		errs = append(errs, s.schemas.Waiting()...)
	}
	slices.Sort(errs)
	return errs
}

// processorsRecovered reports whether both processors have, at least once, joined their groups and
// recovered all assigned partitions.
func (s *Service) processorsRecovered() bool {
	if s.working.Load() {
		return true
	}
	groups := s.groups()
	if len(groups) == 0 {
		return false
	}
	for group, runtime := range groups {
		_, joined := s.observer.joined.Load(group)
		if !joined || slices.ContainsFunc(runtime.Status(), func(p exactlyonce.PartitionStatus) bool { return p.State != "running" }) {
			return false
		}
	}
	s.working.Store(true)
	return true
}

// partition is one line of /partitions.
type partition struct {
	Group     string `json:"group"`
	Partition int32  `json:"partition"`
	Owner     string `json:"owner,omitempty"` // "" for a standby, which does not know the owner
	State     string `json:"state"`
	Position  int64  `json:"position"`            // next input offset
	Lag       int64  `json:"lag_records"`         // behind the input's end offset as the views know it; -1 if unknown
	Remaining int64  `json:"remaining,omitempty"` // changelog offsets left to recover; -1 if not known yet
}

// viewPosition is the position of this replica's views in one input partition.
type viewPosition struct {
	Partition int   `json:"partition"`
	Position  int64 `json:"position"`
	Lag       int64 `json:"lag_records"` // -1 if not known yet

	counted int64 // Position without its excess
}

// partitions describes the partitions that this replica owns or has a standby of, and the positions of
// its views.
func (s *Service) partitions() any {
	positions := s.viewPositions()
	owned := []partition{}
	for group, runtime := range s.allGroups() {
		for _, p := range runtime.Status() {
			lag := int64(-1)
			if i := int(p.Partition); group == s.topics.DeliveryGroup && i < len(positions) && positions[i].Lag >= 0 {
				lag = max(0, positions[i].counted+positions[i].Lag-p.Next)
			}
			owned = append(owned, partition{group, p.Partition, s.o.Name(), p.State, p.Next, lag, p.Remaining})
		}
		for _, p := range runtime.Standby() {
			owned = append(owned, partition{group, p.Partition, "", p.State, p.Next, -1, p.Remaining})
		}
	}
	slices.SortFunc(owned, func(a, b partition) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Partition, b.Partition))
	})
	return map[string]any{"partitions": owned, "views": positions}
}

func (s *Service) viewPositions() []viewPosition {
	positions := []viewPosition{}
	if counts := s.views.Counts.Snapshot(); counts != nil && s.o.Has(config.RoleCounts) {
		ends := s.views.Freshness.Ends(counts.Position)
		counted := counts.Position.Counted()
		for p, next := range counts.Position.Next {
			v := viewPosition{p, next, -1, counted.Next[p]}
			if p < len(ends) {
				v.Lag = ends[p].Lag
			}
			positions = append(positions, v)
		}
	}
	return positions
}

// hangingCheck is a warning only, because a hanging transaction blocks all replicas alike.
func (s *Service) hangingCheck() api.Check {
	var reports []hanging.Report
	for _, runtime := range s.allGroups() {
		reports = append(reports, runtime.Hanging()...)
	}
	check := api.Check{Name: "transactions_complete", OK: len(reports) == 0, Warning: true}
	if !check.OK {
		remedy := hanging.NewRemedy(reports, s.o.TransactionsTool)
		check.Detail = remedy.String() + "; the command is: " + remedy.Command()
	}
	return check
}

// throttlingCheck is a warning only: a throttled replica makes progress, and its responses state their age.
func (s *Service) throttlingCheck() api.Check {
	var groups []string
	for group, runtime := range s.allGroups() {
		if _, recently := runtime.Throttled(); recently {
			groups = append(groups, group)
		}
	}
	slices.Sort(groups)
	return api.Check{Name: "writes_not_throttled", OK: len(groups) == 0, Warning: true, Detail: fmt.Sprintf(
		"%s throttled by a Kafka quota within the last minute: raise producer_byte_rate or request_percentage of client %s or of its user",
		strings.Join(groups, ", "), s.o.Client.ClientID)}
}

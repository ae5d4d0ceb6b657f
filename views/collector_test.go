package views_test

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

// scene is a replica over tables in memory and its metrics.
type scene struct {
	counts, deliveries *fakeTable
	log                *fakeLog
	replica            *views.Replica
	registry           *prometheus.Registry
	audit              func(*model.PartitionCounts) // sets the audit results
}

func newScene(t *testing.T, change func(*views.CollectorConfig)) *scene {
	t.Helper()
	s := &scene{
		counts: newFakeTable(1), deliveries: newFakeTable(2),
		log:      &fakeLog{topicID: topicA, stable: []int64{4, 6}, high: []int64{4, 9}, visible: map[int32]int64{0: 4, 1: 6}},
		registry: prometheus.NewPedanticRegistry(),
		audit:    func(*model.PartitionCounts) {},
	}
	s.replica = views.NewReplica(newCounts(t, s.counts),
		views.NewDeliveries(views.DeliveriesConfig{Settings: settings(), Logger: quiet()}, s.deliveries), views.FreshnessConfig{Log: s.log, Logger: quiet()})
	thresholds := &model.Limits{Status: map[model.Status]time.Duration{status(t, "CREATED"): 30 * time.Minute}}
	cfg := views.CollectorConfig{
		Replica:      s.replica,
		Lifecycle:    model.BuiltinLifecycle(),
		Dimensions:   []model.Dimension{model.Region},
		Limits:       func() *model.Limits { return thresholds },
		MaxStaleness: 5 * time.Minute,
	}
	change(&cfg)
	s.registry.MustRegister(views.NewCollector(cfg))
	return s
}

// recover makes both tables complete at 0:4,1:6.
func (s *scene) recover(t *testing.T, rows ...tablestore.Change) {
	t.Helper()
	now := time.Now().UnixNano()
	s.deliveries.write(0, rowIn(t, "a", "CREATED", now-hour), checkpointRow(topicA, 4, now-hour))
	s.deliveries.write(1, rowIn(t, "b", "CREATED", now), checkpointRow(topicA, 6, now))
	s.deliveries.recovered.Store(true)
	s.counts.write(0, append(rows, countsCheckpointOf(s.audit, topicA, 4, 6))...)
	s.counts.recovered.Store(true)
	pass(interval)
}

// names returns the names of the metrics present.
func (s *scene) names(t *testing.T) []string {
	t.Helper()
	return slices.Sorted(maps.Keys(s.families(t)))
}

func (s *scene) families(t *testing.T) map[string]*dto.MetricFamily {
	t.Helper()
	families, err := s.registry.Gather()
	require.NoError(t, err)
	out := map[string]*dto.MetricFamily{}
	for _, f := range families {
		out[f.GetName()] = f
	}
	return out
}

func TestCollectorExportsNothingBeforeTheRecovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, func(*views.CollectorConfig) {})
		start(t, s.replica.Run)
		pass(interval)
		require.Empty(t, s.names(t))
	})
}

func TestCollectorExportsTheViews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, func(*views.CollectorConfig) {})
		s.audit = func(p *model.PartitionCounts) {
			p.Audit = model.Audit{At: int64(100-p.Partition) * int64(time.Second), Rows: []model.StatusCount{{Status: "DELIVERED", Closed: -1}}}
		}
		start(t, s.replica.Run)
		s.recover(t,
			total("", model.StatusCount{Status: "ASSIGNED", Live: 1}, model.StatusCount{Status: "CREATED", Live: 2}, model.StatusCount{Status: "DELIVERED", Closed: 7}),
			total("region=", live("ASSIGNED", 1)),
			total("region=seoul", model.StatusCount{Status: "CREATED", Live: 2}, model.StatusCount{Status: "DELIVERED", Closed: 7}))
		s.log.set(func(l *fakeLog) { l.stable = []int64{5, 6}; l.visible[0] = 5 })
		pass(interval)
		expected := `
# HELP deliverystat_audit_last_success_timestamp_seconds End time of the least recent partition audit; absent until every partition has been audited. Specific to this replica.
# TYPE deliverystat_audit_last_success_timestamp_seconds gauge
deliverystat_audit_last_success_timestamp_seconds 99
# HELP deliverystat_closed_deliveries Deliveries that closed within the window, by terminal status. Every API replica exports the same value: aggregate with max by (cluster, namespace, job, status), never sum.
# TYPE deliverystat_closed_deliveries gauge
deliverystat_closed_deliveries{status="ABANDONED"} 0
deliverystat_closed_deliveries{status="CANCELLED"} 0
deliverystat_closed_deliveries{status="DELIVERED"} 7
deliverystat_closed_deliveries{status="FAILED"} 0
deliverystat_closed_deliveries{status="RETURNED"} 0
# HELP deliverystat_count_drift Recounted minus counted deliveries in the last audit; any value other than 0 is an error. Every API replica exports the same value: aggregate with max by (cluster, namespace, job, status), never sum.
# TYPE deliverystat_count_drift gauge
deliverystat_count_drift{status="ABANDONED"} 0
deliverystat_count_drift{status="ASSIGNED"} 0
deliverystat_count_drift{status="CANCELLED"} 0
deliverystat_count_drift{status="CREATED"} 0
deliverystat_count_drift{status="DELIVERED"} -2
deliverystat_count_drift{status="DELIVERING"} 0
deliverystat_count_drift{status="FAILED"} 0
deliverystat_count_drift{status="PICKED_UP"} 0
deliverystat_count_drift{status="PICKUP_REQUESTED"} 0
deliverystat_count_drift{status="RETURNED"} 0
deliverystat_count_drift{status="RETURNING"} 0
deliverystat_count_drift{status="UNKNOWN"} 0
# HELP deliverystat_deliveries Live deliveries by latest status. Every API replica exports the same value: aggregate with max by (cluster, namespace, job, status), never sum.
# TYPE deliverystat_deliveries gauge
deliverystat_deliveries{status="ASSIGNED"} 1
deliverystat_deliveries{status="CREATED"} 2
deliverystat_deliveries{status="DELIVERING"} 0
deliverystat_deliveries{status="PICKED_UP"} 0
deliverystat_deliveries{status="PICKUP_REQUESTED"} 0
deliverystat_deliveries{status="RETURNING"} 0
deliverystat_deliveries{status="UNKNOWN"} 0
# HELP deliverystat_deliveries_by_region Live deliveries by region and latest status; less frequent values are summed as _other. Every API replica exports the same value: aggregate with max by (cluster, namespace, job, region, status), never sum.
# TYPE deliverystat_deliveries_by_region gauge
deliverystat_deliveries_by_region{region="",status="ASSIGNED"} 1
deliverystat_deliveries_by_region{region="",status="CREATED"} 0
deliverystat_deliveries_by_region{region="",status="DELIVERING"} 0
deliverystat_deliveries_by_region{region="",status="PICKED_UP"} 0
deliverystat_deliveries_by_region{region="",status="PICKUP_REQUESTED"} 0
deliverystat_deliveries_by_region{region="",status="RETURNING"} 0
deliverystat_deliveries_by_region{region="",status="UNKNOWN"} 0
deliverystat_deliveries_by_region{region="seoul",status="ASSIGNED"} 0
deliverystat_deliveries_by_region{region="seoul",status="CREATED"} 2
deliverystat_deliveries_by_region{region="seoul",status="DELIVERING"} 0
deliverystat_deliveries_by_region{region="seoul",status="PICKED_UP"} 0
deliverystat_deliveries_by_region{region="seoul",status="PICKUP_REQUESTED"} 0
deliverystat_deliveries_by_region{region="seoul",status="RETURNING"} 0
deliverystat_deliveries_by_region{region="seoul",status="UNKNOWN"} 0
# HELP deliverystat_dimension_values Distinct values of a dimension; metrics export the most frequent and sum the rest as _other. Every API replica exports the same value: aggregate with max by (cluster, namespace, job, dimension), never sum.
# TYPE deliverystat_dimension_values gauge
deliverystat_dimension_values{dimension="region"} 2
# HELP deliverystat_lag_records Offsets of the input between the counts and the last committed record. Every API replica exports the same value: aggregate with max by (cluster, namespace, job, partition), never sum.
# TYPE deliverystat_lag_records gauge
deliverystat_lag_records{partition="0"} 1
deliverystat_lag_records{partition="1"} 0
# HELP deliverystat_newest_event_timestamp_seconds Event time of the newest event that the counts reflect. Every API replica exports the same value: aggregate with max by (cluster, namespace, job), never sum.
# TYPE deliverystat_newest_event_timestamp_seconds gauge
deliverystat_newest_event_timestamp_seconds 6
# HELP deliverystat_open_transaction_records Input offsets held back by open producer transactions: high watermark minus last stable offset. Every API replica exports the same value: aggregate with max by (cluster, namespace, job, partition), never sum.
# TYPE deliverystat_open_transaction_records gauge
deliverystat_open_transaction_records{partition="0"} 0
deliverystat_open_transaction_records{partition="1"} 3
# HELP deliverystat_rejected_events Rejected events that have not been counted since; source is empty for the input. Every API replica exports the same value: aggregate with max by (cluster, namespace, job, source, reason), never sum.
# TYPE deliverystat_rejected_events gauge
deliverystat_rejected_events{reason="attribute_too_long",source=""} 0
deliverystat_rejected_events{reason="future",source=""} 0
deliverystat_rejected_events{reason="invalid_id",source=""} 0
deliverystat_rejected_events{reason="invalid_time",source=""} 0
deliverystat_rejected_events{reason="key_mismatch",source=""} 0
deliverystat_rejected_events{reason="late",source=""} 0
deliverystat_rejected_events{reason="missing_field",source=""} 0
deliverystat_rejected_events{reason="no_sequence",source=""} 0
deliverystat_rejected_events{reason="unknown_schema",source=""} 0
deliverystat_rejected_events{reason="unreadable",source=""} 0
deliverystat_rejected_events{reason="unusable_schema",source=""} 0
deliverystat_rejected_events{reason="wrong_partition",source=""} 0
deliverystat_rejected_events{reason="wrong_type",source=""} 0
# HELP deliverystat_staleness_seconds Upper bound on the age of the counts: they reflect every record that was readable that long ago. Specific to this replica.
# TYPE deliverystat_staleness_seconds gauge
deliverystat_staleness_seconds 0.2
# HELP deliverystat_stuck_deliveries Live deliveries that have been in this status for longer than their threshold, by the replica's clock. Every API replica exports the same value: aggregate with max by (cluster, namespace, job, status), never sum.
# TYPE deliverystat_stuck_deliveries gauge
deliverystat_stuck_deliveries{status="ASSIGNED"} 0
deliverystat_stuck_deliveries{status="CREATED"} 1
deliverystat_stuck_deliveries{status="DELIVERING"} 0
deliverystat_stuck_deliveries{status="PICKED_UP"} 0
deliverystat_stuck_deliveries{status="PICKUP_REQUESTED"} 0
deliverystat_stuck_deliveries{status="RETURNING"} 0
deliverystat_stuck_deliveries{status="UNKNOWN"} 0
# HELP deliverystat_stuck_deliveries_by_region Stuck deliveries by region and status, for the same values as deliverystat_deliveries_by_region. Every API replica exports the same value: aggregate with max by (cluster, namespace, job, region, status), never sum.
# TYPE deliverystat_stuck_deliveries_by_region gauge
deliverystat_stuck_deliveries_by_region{region="",status="ASSIGNED"} 0
deliverystat_stuck_deliveries_by_region{region="",status="CREATED"} 1
deliverystat_stuck_deliveries_by_region{region="",status="DELIVERING"} 0
deliverystat_stuck_deliveries_by_region{region="",status="PICKED_UP"} 0
deliverystat_stuck_deliveries_by_region{region="",status="PICKUP_REQUESTED"} 0
deliverystat_stuck_deliveries_by_region{region="",status="RETURNING"} 0
deliverystat_stuck_deliveries_by_region{region="",status="UNKNOWN"} 0
deliverystat_stuck_deliveries_by_region{region="seoul",status="ASSIGNED"} 0
deliverystat_stuck_deliveries_by_region{region="seoul",status="CREATED"} 0
deliverystat_stuck_deliveries_by_region{region="seoul",status="DELIVERING"} 0
deliverystat_stuck_deliveries_by_region{region="seoul",status="PICKED_UP"} 0
deliverystat_stuck_deliveries_by_region{region="seoul",status="PICKUP_REQUESTED"} 0
deliverystat_stuck_deliveries_by_region{region="seoul",status="RETURNING"} 0
deliverystat_stuck_deliveries_by_region{region="seoul",status="UNKNOWN"} 0
# HELP deliverystat_stuck_staleness_seconds Upper bound on how far the stuck and promise counts are behind the input topic; exported only with them. Specific to this replica.
# TYPE deliverystat_stuck_staleness_seconds gauge
deliverystat_stuck_staleness_seconds 0.2
# HELP deliverystat_successful_status Always 1: the terminal statuses that the profile calls successful. Every API replica exports the same value: aggregate with max by (cluster, namespace, job, status), never sum.
# TYPE deliverystat_successful_status gauge
deliverystat_successful_status{status="DELIVERED"} 1
`
		// The many series of waiting deliveries have their own test.
		names := slices.DeleteFunc(s.names(t), func(name string) bool { return strings.HasPrefix(name, "deliverystat_waiting_") })
		require.NoError(t, testutil.GatherAndCompare(s.registry, strings.NewReader(expected), names...))
		require.Len(t, names, strings.Count(expected, "# TYPE "))
		problems, err := testutil.GatherAndLint(s.registry)
		require.NoError(t, err)
		require.Empty(t, problems)
	})
}

// A finding restarts the processor and its schedule of audits, so another partition may never get its turn.
func TestADriftIsExportedAlthoughAPartitionWasNeverAudited(t *testing.T) {
	for name, c := range map[string]struct {
		found []model.StatusCount
		want  map[string]float64
	}{
		"a finding":  {[]model.StatusCount{live("CREATED", -3)}, map[string]float64{"CREATED": -3}},
		"no finding": {},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newScene(t, func(*views.CollectorConfig) {})
				s.audit = func(p *model.PartitionCounts) {
					p.Audit = model.Audit{At: model.None}
					if p.Partition == 0 {
						p.Audit = model.Audit{At: int64(time.Second), Rows: c.found}
					}
				}
				start(t, s.replica.Run)
				s.recover(t)

				family, exported := s.families(t)["deliverystat_count_drift"]

				require.Equal(t, c.want != nil, exported, "zeros would claim that all partitions are right")
				for _, m := range family.GetMetric() {
					status := m.GetLabel()[0].GetValue()
					require.InDelta(t, c.want[status], m.GetGauge().GetValue(), 0, status)
				}
			})
		})
	}
}

func TestCollectorHidesGlobalGaugesBeyondMaxStaleness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, func(*views.CollectorConfig) {})
		s.audit = func(p *model.PartitionCounts) { p.Audit.At = int64(time.Second) }
		start(t, s.replica.Run)
		s.recover(t)
		require.Contains(t, s.names(t), "deliverystat_deliveries")
		s.log.set(func(l *fakeLog) { l.down = true })
		pass(5*time.Minute - interval)
		require.Contains(t, s.names(t), "deliverystat_deliveries")
		pass(2 * interval)
		require.Equal(t, []string{"deliverystat_audit_last_success_timestamp_seconds", "deliverystat_staleness_seconds"}, s.names(t))
		s.log.set(func(l *fakeLog) { l.down = false })
		pass(2 * interval)
		require.Contains(t, s.names(t), "deliverystat_deliveries")
	})
}

// New partitions are not counted until the input is recreated, and the metrics must show that.
func TestAnInputWithMorePartitionsMakesTheCountsStale(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, func(*views.CollectorConfig) {})
		start(t, s.replica.Run)
		s.recover(t)
		s.log.set(func(l *fakeLog) { l.stable, l.high = []int64{4, 6, 0}, nil })
		pass(2 * time.Minute)
		s.log.set(func(l *fakeLog) { l.stable = []int64{4, 6, 5}; l.visible[2] = 5 })
		pass(interval)
		staleness := s.families(t)["deliverystat_staleness_seconds"].GetMetric()
		require.Len(t, staleness, 1)
		require.InDelta(t, 120, staleness[0].GetGauge().GetValue(), 1)
		lag := s.families(t)["deliverystat_lag_records"].GetMetric()
		require.Len(t, lag, 3)
		require.InDelta(t, 5, lag[2].GetGauge().GetValue(), 0)
	})
}

func TestCollectorHidesStuckDeliveriesThatAreTooOld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, func(*views.CollectorConfig) {})
		start(t, s.replica.Run)
		s.recover(t)
		s.log.set(func(l *fakeLog) { l.stable, l.high = []int64{4, 7}, nil; l.visible[1] = 7 })
		requireStuck := func(want bool, message string) {
			t.Helper()
			pass(interval)
			s.counts.write(0, countsCheckpoint(topicA, 4, 7)) // the counts are current
			require.Contains(t, s.names(t), "deliverystat_deliveries")
			_, got := s.families(t)["deliverystat_stuck_deliveries"]
			require.Equal(t, want, got, message)
		}
		requireStuck(true, "a moment behind")
		pass(5 * time.Minute)
		requireStuck(false, "the deliveries do not advance")
		s.deliveries.write(1, checkpointRow(topicA, 7, epoch))
		requireStuck(true, "they advance")
		s.deliveries.wipe(1)
		s.deliveries.recovered.Store(true)
		requireStuck(false, "a table that is empty")
	})
}

func TestCollectorSumsUpRareValues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, func(cfg *views.CollectorConfig) { cfg.MaxValues = 2 })
		start(t, s.replica.Run)
		s.recover(t,
			total("region=a", live("CREATED", 5)),
			total("region=_other", live("CREATED", 4)),
			total("region=b", live("CREATED", 2), live("GONE", 1)),
			total("region=c", live("CREATED", 1)),
			total("service=x", live("CREATED", 99)))
		got := map[string]float64{}
		for _, m := range s.families(t)["deliverystat_deliveries_by_region"].GetMetric() {
			if v := m.GetGauge().GetValue(); v != 0 {
				got[m.GetLabel()[0].GetValue()+" "+m.GetLabel()[1].GetValue()] = v
			}
		}
		require.Equal(t, map[string]float64{"a CREATED": 5, "_other CREATED": 7, "_other GONE": 1}, got)
		values := s.families(t)["deliverystat_dimension_values"].GetMetric()
		require.Len(t, values, 1, "of the one dimension that is counted")
		require.InDelta(t, 4, values[0].GetGauge().GetValue(), 0)
	})
}

func TestCollectorGivesNoGroupsWhileSettingsDiffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, func(*views.CollectorConfig) {})
		start(t, s.replica.Run)
		s.recover(t, total("region=a", live("CREATED", 5)))
		require.Contains(t, s.names(t), "deliverystat_deliveries_by_region")
		s.counts.write(0, countsCheckpointOf(func(p *model.PartitionCounts) { p.SettingsHash++ }, topicA, 4, 6))
		require.NotContains(t, s.names(t), "deliverystat_deliveries_by_region")
		require.Contains(t, s.names(t), "deliverystat_deliveries")
	})
}

func TestCollectorSurvivesValuesThatAreNoUTF8(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, func(*views.CollectorConfig) {})
		start(t, s.replica.Run)
		s.recover(t, total("region=\xff", live("CREATED", 5)))
		require.Contains(t, s.names(t), "deliverystat_deliveries_by_region")
	})
}

func TestReplicaBecomesReadyAndStaysReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, func(*views.CollectorConfig) {})
		s.log.set(func(l *fakeLog) { l.down = true })
		start(t, s.replica.Run)
		ready, reasons := s.replica.Ready()
		require.False(t, ready)
		require.Len(t, reasons, 2)
		s.recover(t)
		ready, reasons = s.replica.Ready()
		require.False(t, ready)
		require.Equal(t, []string{"the staleness of the counts is not known yet"}, reasons)
		s.log.set(func(l *fakeLog) { l.down = false })
		pass(2 * interval) // then the index is built
		ready, reasons = s.replica.Ready()
		require.True(t, ready)
		require.Empty(t, reasons)
		s.deliveries.wipe(0)
		ready, _ = s.replica.Ready()
		require.True(t, ready)
	})
}

// The index would slow down a replica that is catching up.
func TestTheIndexIsBuiltOnceAReplicaHasCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, func(*views.CollectorConfig) {})
		start(t, s.replica.Run)
		s.recover(t)
		s.log.set(func(l *fakeLog) { l.stable = []int64{9, 6}; l.visible[0] = 9 })
		requireLists := func(want bool) {
			t.Helper()
			require.Equal(t, want, s.replica.Deliveries.Indexed())
			require.Equal(t, want, s.families(t)["deliverystat_stuck_deliveries"] != nil)
			ready, reasons := s.replica.Ready()
			require.True(t, ready, "%v: counts are served meanwhile", reasons)
		}
		requireLists(true)
		pass(30 * time.Second)

		// A state store is reset on a replica that is behind.
		s.deliveries.sink.Reset(0)
		now := time.Now().UnixNano()
		s.deliveries.write(0, checkpointRow(topicA, 4, now))
		pass(30 * time.Second)
		requireLists(false)
		s.deliveries.write(0, checkpointRow(topicA, 9, now))
		pass(2 * interval)
		requireLists(true)

		// A replica that does not catch up builds the index a minute later.
		s.log.set(func(l *fakeLog) { l.stable = []int64{19, 6}; l.visible[0] = 19 })
		pass(30 * time.Second)
		s.deliveries.sink.Reset(0)
		s.deliveries.write(0, checkpointRow(topicA, 9, now))
		pass(50 * time.Second)
		requireLists(false)
		pass(20 * time.Second)
		requireLists(true)

		// Or on request: a ready replica must respond.
		s.deliveries.sink.Reset(0)
		s.deliveries.write(0, checkpointRow(topicA, 9, now))
		pass(time.Second)
		requireLists(false)
		_, listed := s.replica.Deliveries.List(t.Context(), &model.LiveQuery{Limit: 1})
		require.True(t, listed)
	})
}

func TestStuckGaugesAndPairsHaveBoundedSeries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, func(cfg *views.CollectorConfig) {
			cfg.MaxValues, cfg.Dimensions = 1, []model.Dimension{model.Region, model.Service}
		})
		indexed(s.replica.Deliveries)
		start(t, s.replica.Run)
		var rows []tablestore.Change
		for i, region := range []string{"seoul", "seoul", "seoul", "busan"} {
			rows = append(rows, modelled{id: strconv.Itoa(i), region: region, status: status(t, "CREATED"), since: time.Now().UnixNano() - hour}.change())
		}
		s.deliveries.write(0, rows...)
		s.recover(t, total("", model.StatusCount{Status: "CREATED", Live: 6}),
			total("region=seoul", model.StatusCount{Status: "CREATED", Live: 3}), total("region=busan", model.StatusCount{Status: "CREATED", Live: 1}))
		for name, want := range map[string]map[string]float64{
			"deliverystat_stuck_deliveries_by_region":             {"seoul": 3, "_other": 2},
			"deliverystat_stuck_deliveries_by_region_and_service": {"seoul": 3, "_other": 2},
			"deliverystat_deliveries_by_region_and_service":       {"seoul": 3, "_other": 3},
		} {
			got := map[string]float64{}
			for _, m := range s.families(t)[name].GetMetric() {
				got[m.GetLabel()[0].GetValue()] += m.GetGauge().GetValue()
			}
			require.Equal(t, want, got, name)
		}
	})
}

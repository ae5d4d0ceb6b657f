package service

import (
	"context"
	"log/slog"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

func TestRequestsWaitForSmallCommitsOnlyWithoutAnExplicitCommitInterval(t *testing.T) {
	var s Service
	s.o.StaleAfter, s.o.MaxStaleness = time.Minute, time.Hour
	require.Equal(t, 375*time.Millisecond, s.viewsConfig().SmallCommitInterval)

	s.o.CommitInterval = 50 * time.Millisecond
	require.Zero(t, s.viewsConfig().SmallCommitInterval)
}

// The recovery that follows is too short to be seen in /readyz.
func TestAnObstacleEndsWithThePreparation(t *testing.T) {
	s := Service{log: slog.New(slog.DiscardHandler)}
	s.obstacle.Store(new("stop all replicas"))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	_, err := s.prepare(ctx)

	require.ErrorIs(t, err, context.Canceled)
	require.Equal(t, "restoring", s.startCheck("views_recovered", false, "restoring").Detail)
}

// Only a large table makes the wait visible, so this test looks at the private configuration instead.
func TestOnlyAReplicaWithTheRoleAPIWaitsForTheIndexBeforeItJoins(t *testing.T) {
	settings := &counting.Settings{Lifecycle: model.BuiltinLifecycle()}
	decoder, err := input.NewDecoder(input.FormatAuto, settings.Lifecycle)
	require.NoError(t, err)
	for role, want := range map[string]bool{config.RoleAPI: true, config.RoleCounts: false} {
		s := Service{
			settings: settings, decoder: decoder, views: &views.Replica{},
			stores: tablestore.NewStores(t.TempDir(), tablestore.FlushInterval, nil), runtimes: map[string]*exactlyonce.Runtime{},
		}
		s.o.Roles, s.o.Standby, s.o.InstanceID = []string{config.RoleProcessors, role}, true, "one"
		s.o.Client.Brokers = []string{"127.0.0.1:1"} // never dialed
		s.topics = s.o.Topics()

		require.NoError(t, s.prepareProcessors(1))

		cfg := reflect.ValueOf(s.runtimes[s.topics.DeliveryGroup]).Elem().FieldByName("cfg")
		require.Equal(t, want, !cfg.FieldByName("AwaitReaders").IsNil(), role)
		require.NoError(t, s.stores.Close())
	}
}

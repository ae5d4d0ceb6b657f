package reread_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestADryRunAdvisesARunOnlyIfThatChangesSomething(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, byDepot)
	clitest.SendTo(t, s.Address, "orders", scan("a", "CREATED", time.Minute))
	s.awaitState(1, 0)
	require.NotContains(t, s.reread("--dry-run").Stdout, "run: ")

	s.restart(func() { s.setProfile(byDestination) })
	s.awaitState(1, 0, "profile_changed/profile_changed")
	got := s.reread("--dry-run", "--since=30m").Stdout

	printed := regexp.MustCompile(`run: deliverystat reread .*--since=(\S+).*`).FindStringSubmatch(got)
	require.NotNil(t, printed, got)
	require.NotContains(t, printed[0], " --dry-run")
	since, err := time.Parse(time.RFC3339, printed[1])
	require.NoError(t, err, "a duration would mean a later time in the next run")
	require.WithinDuration(t, time.Now().Add(-30*time.Minute), since, 5*time.Minute)
}

func TestRereadDoesNotPassItsSinceToTheListOfDeadLetters(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := newShop(t, 1, byDepot)
	clitest.SendTo(t, s.Address, "orders", scan("a", "CREATED", time.Minute), clitest.Record{Key: "b", Value: "{"})
	s.Await(t, `"rejected_events":1`)

	got := s.reread("--since=3m").Stdout

	require.Contains(t, got, "run: deliverystat dead-letters list ")
	require.NotRegexp(t, "run: .*--since", got)
}

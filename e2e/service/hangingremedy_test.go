//go:build e2e

package service_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// hangWithExpiredID leaves a transaction hanging in all its topics, and starts the replica after its ID has expired.
func (s *hangingShop) hangWithExpiredID() {
	s.T.Helper()
	passFirstDay(s.Backdated, 3*scenario.Day)
	loss := s.lossIn(placeNamed("all topics"))
	end := s.broker.lose(s.Deployment, loss)
	s.sendSecondDay()
	loss.await(s.T)
	s.Stop()
	end()
	harness.Eventually(s.T, "the transactional ID has expired", func() (string, bool) {
		ids, err := s.Client.TransactionalIDs(s.T.Context())
		return fmt.Sprint(ids, err), err == nil && !slices.Contains(ids, loss.transactionalID)
	})
	require.NoError(s.T, s.Replica.Start())
}

// awaitRemedy returns the text with which /readyz names a hanging transaction in the table.
func (s *hangingShop) awaitRemedy() (detail string) {
	s.T.Helper()
	harness.Eventually(s.T, "/readyz names the transaction", func() (string, bool) {
		response, err := s.Replica.GetAdmin(s.T.Context(), "/readyz")
		if err != nil {
			return err.Error(), false
		}
		var body struct {
			Checks []struct{ Name, Detail string }
		}
		require.NoError(s.T, json.Unmarshal(response.Body, &body))
		for _, check := range body.Checks {
			if check.Name == "transactions_complete" {
				detail = check.Detail
			}
		}
		return string(response.Body), strings.Contains(detail, s.Topic("latest-delivery-table")) && strings.Contains(detail, offsetsTopic)
	})
	s.T.Log("/readyz:", detail)
	return detail
}

// runTransactionsTool runs a printed command line, and returns the output of its last command.
func runTransactionsTool(t *testing.T, line string) (output string) {
	t.Helper()
	for command := range strings.SplitSeq(line, "; ") {
		arguments, found := strings.CutPrefix(command, "kafka-transactions.sh ")
		require.True(t, found, command)
		output = harness.KafkaTool(t, "org.apache.kafka.tools.TransactionsCommand", strings.Fields(arguments)...)
	}
	return output
}

func TestAnOperatorEndsAHangingTransactionWhoseIDHasExpired(t *testing.T) {
	t.Parallel()
	secured := harness.StartSecuredWith(t, time.Hour, nil,
		"transactional.id.expiration.ms=5000", "transaction.remove.expired.transaction.cleanup.interval.ms=1000")
	b := loseMarkersOf(t, secured.Cluster)
	printedCommand := regexp.MustCompile(`run: (kafka-transactions\.sh .*)`)

	t.Run("with all permissions", func(t *testing.T) {
		t.Parallel()
		harness.AllowLongWaits(t) // each abort starts a JVM
		s := newHangingShop(t, b)
		s.hangWithExpiredID()

		detail := s.awaitRemedy()
		printed := diagnose(s.Deployment, "status --allow-unsafe --dimensions=region --sources="+s.source, 1,
			`(?m)\AFound \d+ problems?\.\s+problem: a transaction of producer \d+ hangs at offset \d+ of topic `+s.Topic("delivery-endings")+
				`.*its transactional ID has expired: stop the replicas, run the command .* and start the replicas`)
		command := printedCommand.FindStringSubmatch(printed)[1]
		require.True(t, strings.HasSuffix(detail, "the command is: "+command), "/readyz and status agree")

		s.Stop()
		runTransactionsTool(t, command)
		s.Start()

		s.requireWhole()
	})

	// The replicas may not describe the offsets topic, so the operator has to look there.
	t.Run("with the permissions of a replica", func(t *testing.T) {
		t.Parallel()
		harness.AllowLongWaits(t) // find-hanging omits the last minute
		s, login := newHangingShop(t, b), secured.CreateUser("replica")
		s.ServeFlags = append(s.ServeFlags, login...)
		require.NoError(t, s.Client.Allow(t.Context(), harness.ACLs(s.Deployment, "replica", "--sources="+s.source)...))
		s.hangWithExpiredID()

		detail := s.awaitRemedy()
		require.Contains(t, detail, "abort each transaction that it lists")
		status := s.Run([]string{"status", "--allow-unsafe", "--dimensions=region", "--sources=" + s.source}, login...)
		require.Equal(t, 1, status.ExitCode, "%+v", status)
		require.Regexp(t, printedCommand, status.Stdout, "%+v", status)
		command := printedCommand.FindStringSubmatch(status.Stdout)[1]
		require.True(t, strings.HasSuffix(detail, "the command is: "+command), "/readyz and status agree")

		s.Stop()
		command = strings.ReplaceAll(command, secured.Login, b.Addresses()) // where a client has all permissions
		runTransactionsTool(t, command)
		producer := regexp.MustCompile(`producer (\d+)`).FindStringSubmatch(detail)[1]
		listed := regexp.MustCompile(offsetsTopic + `\s+(\d+)\s+` + producer + `\s+\d+\s+-?\d+\s+(\d+)`)
		var row []string
		harness.Eventually(t, "find-hanging lists the offsets", func() (string, bool) {
			list := runTransactionsTool(t, command[strings.LastIndex(command, "kafka-transactions.sh"):])
			row = listed.FindStringSubmatch(list)
			return list, row != nil
		})
		runTransactionsTool(t, fmt.Sprintf("kafka-transactions.sh --bootstrap-server %s abort --topic %s --partition %s --start-offset %s",
			b.Addresses(), offsetsTopic, row[1], row[2]))
		s.Start()

		s.requireWhole()
	})
}

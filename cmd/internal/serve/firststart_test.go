package serve_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestTheAdviceForOneBrokerLeadsToTheBoard(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	flags := []string{
		broker, "--instance-id=one", "--state-dir=" + t.TempDir(), "--http-address=:0", "--api-allow-anonymous", "--admin-address=127.0.0.1:0",
	}
	serve := slices.Concat([]string{"serve"}, flags)

	advice, create, _ := strings.Cut(clitest.Invoke(t, serve...).Stderr, "missing topics with: deliverystat ")
	require.Contains(t, advice, "add --allow-unsafe")
	require.Zero(t, clitest.Invoke(t, strings.Fields(create)...).Code)
	require.Regexp(t, `add --allow-unsafe\n$`, clitest.Invoke(t, serve...).Stderr)
	require.Regexp(t, `add --allow-unsafe\n$`, clitest.Invoke(t, "topics", "check", broker).Stderr)
	require.Zero(t, clitest.Invoke(t, "topics", "check", broker, "--allow-unsafe").Code)
	status := clitest.Invoke(t, slices.Concat([]string{"status", "--output=json"}, flags)...)
	printed := gjson.Get(status.Stdout, `problems.#(type=="no_processor").command`).Str
	_, log, _ := clitest.Logged(t, strings.Fields(printed)[1:]...)

	awaitLog(t, log, `"msg":"ready"`)
	board := regexp.MustCompile(`"board":"(http://localhost:\d+/)"`).FindStringSubmatch(log.String())
	require.NotNil(t, board, log.String())
	code, body := clitest.Get(t, board[1]+"v1/statuses")
	require.Equal(t, http.StatusOK, code)
	require.False(t, gjson.Get(body, "time_zone").Exists(), "without the flag, the browser's zone applies")
}

func TestTheAPIHasTheUsersStatusNamesEventsAndZone(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "orders", 2, nil)
	clitest.SendTo(t, address, "orders", clitest.OldEvent("D-1", "created", 30*time.Hour),
		clitest.Event("D-1", "picked_up", time.Hour), clitest.Event("D-2", "picked_up", time.Minute),
		clitest.Event("D-3", "created", time.Minute))
	s := clitest.ServeAt(t, address, "3",
		"--sources=orders", "--dimensions=region", "--stuck-after=picked_up=45m", "--time-zone=UTC")
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "PICKED_UP": 2})
	s.CloseByCommand(t, "D-3") // a correction is no event
	s.AwaitCounts(t, map[string]int{"CANCELLED": 1, "PICKED_UP": 2})

	for _, test := range []struct{ path, member, want string }{
		{"counts/picked_up", "[status,count]", `["PICKED_UP",2]`},
		{"deliveries?status=picked+up&stuck=true", "deliveries.#.delivery_id", `["D-1"]`},
		{"counts?by=region&order=live&order_status=picked_up", "groups.0.live", "2"},
		{"counts", "as_of.events_read", "4"},
		{"statuses", "time_zone", `"UTC"`},
	} {
		clitest.Eventually(t, test.path+" has "+test.want, func() (string, bool) {
			_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/"+test.path)
			return body, gjson.Get(body, test.member).Raw == test.want
		})
	}
}

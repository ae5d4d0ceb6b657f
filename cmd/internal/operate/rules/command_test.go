package rules_test

import (
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// What one command sets is in force in a service that runs, and the next command shows it.
func TestRulesAreChangedWhileTheServiceRuns(t *testing.T) {
	testtier.Slow(t)
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	zone := []string{"TZ=Europe/Berlin", "DELIVERYSTAT_TIME_ZONE=Asia/Seoul"}

	missing := clitest.Invoke(t, "rules", "get", broker)
	require.Equal(t, 2, missing.Code)
	require.Equal(t, []string{"deliverystat: topic delivery-desk does not exist; check --topic-prefix, " +
		"or create the missing topics with: deliverystat topics create " + broker + " --replication-factor=1 --allow-unsafe"}, missing.Lines())

	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1").Code)
	require.Contains(t, clitest.Columns(clitest.Invoke(t, "rules", "get", broker).Stdout), "\nPICKED_UP|30m|-|-|default\n")
	address, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	_, stop := clitest.Background(t, "serve", broker, "--allow-unsafe", "--dimensions=region", "--state-dir="+t.TempDir(), "--http-address="+address, "--admin-address="+admin)
	clitest.Eventually(t, "it is ready", func() (string, bool) {
		code, body := clitest.Get(t, "http://"+admin+"/readyz")
		return body, code == http.StatusOK
	})

	set := clitest.InvokeWith(t, zone, "rules", "set", "stuck-after", "picked up=40 min", "CREATED=never", "--where=region=Jeju", "--until=2h", "--by=kim", broker)

	require.Equal(t, 0, set.Code, set.Stderr)
	require.Regexp(t, `
PICKED_UP\|40m\|region=Jeju\|20\d\d-\d\d-\d\d \d\d:\d\d KST, then 30m\|set by kim, 20\d\d-\d\d-\d\d \d\d:\d\d KST
CREATED\|never\|region=Jeju\|20.* KST, then 30m\|set by kim, 20.* KST
`, clitest.Columns(set.Stdout))
	clitest.Eventually(t, "the service has it", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+address+"/v1/rules")
		return body, strings.HasPrefix(body, `{"version":1,`) && strings.Contains(body, `"where":{"region":"Jeju"},"after_seconds":2400`)
	})

	require.Equal(t, 0, clitest.Invoke(t, "rules", "set", "stuck-after", "ASSIGNED=1h30m", broker).Code)
	unset := clitest.Invoke(t, "rules", "unset", "stuck-after", "PICKED_UP", "created", "--where=region=jeju", broker)
	require.Equal(t, 0, unset.Code, unset.Stderr)
	require.NotContains(t, unset.Stdout, "Jeju")
	require.Equal(t, "no such threshold is set; nothing changed\n", clitest.Invoke(t, "rules", "unset", "stuck-after", "PICKED_UP", broker).Stdout)
	got := clitest.Invoke(t, "rules", "get", "--changes", broker)
	_, changes, _ := strings.Cut(clitest.Columns(got.Stdout), "\nchanges\n")
	changes, _, _ = strings.Cut(changes, "\n\n")
	var what []string
	for line := range strings.Lines(changes) {
		what = append(what, strings.Join(strings.Split(line, "|")[:3], " "))
	}
	require.Equal(t, []string{
		"STATUS STUCK AFTER WHERE", "CREATED removed region=jeju", "PICKED_UP removed region=jeju", "ASSIGNED 1h30m -", "CREATED never region=Jeju", "PICKED_UP 40m region=Jeju",
	}, what)
	require.Contains(t, clitest.Invoke(t, "rules", "get", "--json", broker).Stdout, `"version": 3,`)

	for args, want := range map[string]string{
		"set stuck-after PICKED=40m":                              `"PICKED" is not a status; live statuses: UNKNOWN, CREATED, ASSIGNED, PICKUP_REQUESTED, PICKED_UP, DELIVERING, RETURNING`,
		"set stuck-after CREATED=1h PICKED_UP=40":                 `"40" has no unit: write 40m for minutes`,
		"set stuck-after CREATED=1h --until=2020-01-01T00:00:00Z": `2020-01-01T00:00:00Z is in the past`,
		"set stuck-after CREATED=1h --where=service=x":            `service is not a counted dimension, so it cannot have thresholds: this deployment counts by region (see --dimensions)`,
		"set stuck-after CREATED=1h --where=city=x":               `"city" is not a dimension: this deployment counts by region`,
		"set stuck-after CREATED":                                 `want STATUS=DURATION such as PICKED_UP=40m, or all=40m, got "CREATED"`,
		"set stuck CREATED=1h --where=jeju":                       `--where: want DIMENSION=VALUE such as region=jeju, got "jeju"`,
	} {
		rejected := clitest.Invoke(t, append([]string{"rules"}, append(strings.Fields(args), broker)...)...)
		require.Equal(t, 2, rejected.Code, args)
		require.Contains(t, rejected.Lines(), "deliverystat: "+want, args)
	}
	require.Contains(t, clitest.Invoke(t, "rules", "get", "--json", broker).Stdout, `"version": 3,`, "rejected changes have no effect")
	require.Equal(t, 0, clitest.Invoke(t, "rules", "set", "stuck-after", "all=1,5 h,CREATED=2h", broker).Code)
	all := clitest.Columns(clitest.Invoke(t, "rules", "get", broker).Stdout)
	require.Equal(t, 6, strings.Count(all, "1h30m"), all)
	require.Equal(t, 1, strings.Count(all, "CREATED|2h"), all)
	require.Equal(t, 0, stop().Code)
}

func TestGetShowsEveryThresholdInForceWithItsOrigin(t *testing.T) {
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	settings := []string{"DELIVERYSTAT_STUCK_AFTER=CREATED=10m,ASSIGNED=20m,PICKED_UP=1h", "TZ=UTC"}
	require.Zero(t, clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1").Code)
	for _, change := range []string{"CREATED=15m", "ASSIGNED=2h --until=3h", "PICKED_UP=90m --where=region=jeju"} {
		require.Zero(t, clitest.Invoke(t, strings.Fields("rules set stuck-after --by=kim "+change+" "+broker)...).Code)
	}

	got := clitest.InvokeWith(t, settings, "rules", "get", broker)

	require.Equal(t, `STATUS|STUCK AFTER|WHERE|UNTIL|ORIGIN
UNKNOWN|never|-|-|--stuck-after
CREATED|15m|-|-|set by kim, TIME
ASSIGNED|2h|-|TIME, then 20m|set by kim, TIME
PICKUP_REQUESTED|never|-|-|--stuck-after
PICKED_UP|1h|-|-|--stuck-after
DELIVERING|never|-|-|--stuck-after
RETURNING|never|-|-|--stuck-after
PICKED_UP|1h30m|region=jeju|-|set by kim, TIME

no silent-after threshold is set

no at-risk-within threshold is set: the default of 10m applies to each status

no working days are set: thresholds count every day
`, regexp.MustCompile(`20\S+ \S+ UTC`).ReplaceAllString(clitest.Columns(got.Stdout), "TIME"))
	asJSON := clitest.InvokeWith(t, settings, "rules", "get", "-o", "json", broker).Stdout
	require.Equal(t, `[900,"rule"]`, gjson.Get(asJSON, `in_force.#(status=="CREATED").[after_seconds,origin]`).Raw)
	require.Equal(t, `[3600,"setting"]`, gjson.Get(asJSON, `in_force.#(status=="PICKED_UP").[after_seconds,origin]`).Raw)
	require.JSONEq(t, asJSON, clitest.InvokeWith(t, settings, "rules", "get", "--json", broker).Stdout)
}

func TestRulesNeedTheProfileOfTheInstall(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	path := filepath.Join(t.TempDir(), "own.yaml")
	clitest.WriteFile(t, path, "name: own\nlifecycle:\n  - {name: WAITING}\n  - {name: DONE, terminal: true}\n")
	s := clitest.ServeFor(t, "1", "--profile="+path)
	clitest.Send(t, s.Address, clitest.Event("a", "WAITING", time.Minute))
	s.Await(t, `"WAITING":1`)

	rejected := clitest.Invoke(t, "rules", "set", "stuck-after", "all=40m", s.Broker)

	require.Equal(t, 2, rejected.Code, rejected.Stdout)
	require.Contains(t, rejected.Stderr, "pass the same --profile")
	asJSON := clitest.Invoke(t, "rules", "get", "-o", "json", s.Broker).Stdout
	require.Regexp(t, "^the defaults are left out, because .*pass the same --profile", gjson.Get(asJSON, "notes.0").Str)
	set := clitest.Invoke(t, "rules", "set", "stuck-after", "all=40m", s.Broker, "--profile="+path)
	require.Contains(t, clitest.Columns(set.Stdout), "WAITING|40m", set.Stderr)
	require.NotContains(t, set.Stdout, "CREATED")
}

func TestGaugesFollowAThreshold(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1", "--stuck-after=CREATED=10h")
	clitest.Send(t, s.Address, clitest.Event("a", "CREATED", time.Hour))
	s.Await(t, `"CREATED":1`)
	await := func(version, stuck string) {
		clitest.Eventually(t, stuck+" stuck under version "+version, func() (string, bool) {
			_, body := clitest.Get(t, "http://"+s.Admin+"/metrics")
			return body, strings.Contains(body, "\ndeliverystat_limits_version "+version+"\n") &&
				strings.Contains(body, `deliverystat_stuck_deliveries{status="CREATED"} `+stuck+"\n")
		})
	}
	await("0", "0")
	require.Equal(t, 0, clitest.Invoke(t, "rules", "set", "stuck-after", "CREATED=40m", s.Broker).Code)
	await("1", "1")
	require.Equal(t, 0, clitest.Invoke(t, "rules", "unset", "stuck-after", "CREATED", s.Broker).Code)
	await("2", "0")
}

// A replica is not ready before it has read the rules. If it loses them later it says so, and
// stays ready.
func TestDeskReadReportsWhetherThresholdsAreFollowed(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	cluster := kafkatest.Start(t)
	var errorCode, rejected atomic.Int32
	cluster.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		request, partition := r.(*kmsg.FetchRequest), kmsg.NewFetchResponseTopicPartition()
		partition.ErrorCode, partition.RecordBatches = int16(errorCode.Load()), []byte{}
		if partition.ErrorCode == 0 || len(request.Topics) != 1 || request.Topics[0].Topic != "delivery-desk" {
			return nil, nil, false
		}
		rejected.Add(1)
		response := request.ResponseKind().(*kmsg.FetchResponse)
		response.Topics = []kmsg.FetchResponseTopic{{Topic: "delivery-desk", Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
		return response, nil, true
	})
	broker, admin := "--kafka-brokers="+cluster.ListenAddrs()[0], clitest.FreeAddress(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=1", "--replication-factor=1").Code)
	errorCode.Store(int32(sarama.ErrKafkaStorageError))
	_, log, _ := clitest.Logged(t, "serve", broker, "--allow-unsafe", "--state-dir="+t.TempDir(), "--http-address="+clitest.FreeAddress(t), "--admin-address="+admin)
	clitest.Eventually(t, "it has tried again and again, and only the rules are lacking", func() (string, bool) {
		code, body := clitest.Get(t, "http://"+admin+"/readyz")
		require.NotEqual(t, http.StatusOK, code, body)
		return body, rejected.Load() > 100 && strings.Contains(body, "failed to consume topic delivery-desk")
	})
	await := func(warns bool, lines int) {
		clitest.Eventually(t, "it is ready, and tells whether it follows the rules", func() (string, bool) {
			code, body := clitest.Get(t, "http://"+admin+"/readyz")
			return body + log.String(), code == http.StatusOK &&
				strings.Contains(body, "desk_read: not authorized to read topic delivery-desk") == warns &&
				strings.Count(log.String(), "failed to consume desk topic") == lines
		})
	}
	errorCode.Store(0)
	await(false, 1)
	errorCode.Store(int32(sarama.ErrTopicAuthorizationFailed))
	await(true, 2)
	errorCode.Store(0)
	await(false, 2)
}

func TestTheThresholdsOfALocker(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	profile := filepath.Join(t.TempDir(), "lockers.yaml")
	clitest.WriteFile(t, profile, "name: lockers\nlifecycle: [{name: OUT}, {name: IN_LOCKER, successful: true}, {name: COLLECTED, terminal: true}]\n")
	s := clitest.ServeFor(t, "1", "--profile="+profile, "--abandon-after=6d")
	clitest.Send(t, s.Address, clitest.Event("a", "OUT", time.Minute))
	s.AwaitCounts(t, map[string]int{"OUT": 1})
	set := func(args string) (stdout, stderr string) {
		got := clitest.Invoke(t, append(strings.Fields("rules set "+args), "--kafka-brokers="+s.Address, "--profile="+profile)...)
		require.Zero(t, got.Code, got.Stderr)
		return clitest.Columns(got.Stdout), got.Stderr
	}

	table, warning := set("silent-after all=1d")
	require.Regexp(t, `\nOUT\|1d\|.*\nIN_LOCKER\|never\|`, table)
	require.Empty(t, warning)
	table, _ = set("silent-after IN_LOCKER=3d")
	require.Contains(t, table, "\nIN_LOCKER|3d|")

	_, warning = set("stuck-after IN_LOCKER=6d")
	require.Contains(t, warning, "warning: the stuck threshold of IN_LOCKER is not below --abandon-after, so")
	_, warning = set("stuck-after IN_LOCKER=5d")
	require.Empty(t, warning)
	_, warning = set("working-days Mon-Fri --zone=UTC")
	require.Contains(t, warning, "warning: the stuck threshold of IN_LOCKER is not below --abandon-after once days off are added")
}

func TestRulesSetSilenceMarginAndWorkingDays(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1").Code)
	rules := func(args string) []string { return append(strings.Fields("rules "+args), broker) }
	run := func(args string) string {
		result := clitest.Invoke(t, rules(args)...)
		require.Equal(t, 0, result.Code, result.Stderr)
		return regexp.MustCompile(`\|(SET BY\||kim\||ORIGIN|set by kim).*`).ReplaceAllString(clitest.Columns(result.Stdout), "")
	}
	holidays := filepath.Join(t.TempDir(), "holidays.csv")
	clitest.WriteFile(t, holidays, "\ufeffDate,Name\r\n2099-01-01,New Year\r\n\r\n2020/12/25,Christmas\r\n")

	require.Equal(t, "STATUS|SILENT AFTER|WHERE|UNTIL\nDELIVERING|1d|-|-\n", run("set silent-after DELIVERING=24h --by=kim"))
	run("set at-risk-within CREATED=2h --where=region=KR --by=kim")
	run("set working-days Mon-Fri --zone=Asia/Seoul --where=region=KR --holidays=2099-02-06..2099-02-07,2099-03-01 --by=kim --holidays-file=" + holidays)
	run("set working-days 월 ~ 토 --where=region=KR --by=kim")
	run("set working-days all --where=service=food --by=kim")

	_, afterStuck, _ := strings.Cut(run("get"), "\n\n")
	require.Equal(t, `STATUS|SILENT AFTER|WHERE|UNTIL
DELIVERING|1d|-|-

STATUS|AT RISK WITHIN|WHERE|UNTIL
UNKNOWN|10m|-|-|default
CREATED|10m|-|-|default
ASSIGNED|10m|-|-|default
PICKUP_REQUESTED|10m|-|-|default
PICKED_UP|10m|-|-|default
DELIVERING|10m|-|-|default
RETURNING|10m|-|-|default
CREATED|2h|region=KR|-

WORKING DAYS|ZONE|HOLIDAYS|NEXT HOLIDAY|WHERE
Mon-Sat|Asia/Seoul|5|2099-01-01|region=KR
Mon-Sun|-|0|-|service=food
`, afterStuck)
	require.Contains(t, run("get --changes"), "\nMon-Fri|Asia/Seoul|5|")
	require.Regexp(t, `(?s)"silent_after": \{.*"thresholds": .*"after_seconds": 86400.*"working_days": .*"2099-02-07"`, run("get --json"))

	for args, want := range map[string]string{
		"set working-days Mon-Fri":                      "--zone: days off need a time zone, such as Asia/Seoul",
		"set working-days all --until=2h":               "--until: working days have no end: add the days off to --holidays",
		"set working-days all --holidays=2027-02-30":    `"2027-02-30" is not a valid date or ascending range between 2000 and 2100`,
		"set silent-after all=1d --holidays=2027-01-01": "--zone, --holidays and --holidays-file apply only to working-days",
		"unset silent-after":                            "want the statuses whose thresholds to remove, such as PICKED_UP, or all",
	} {
		rejected := clitest.Invoke(t, rules(args)...)
		require.Equal(t, 2, rejected.Code, args)
		require.Contains(t, rejected.Lines(), "deliverystat: "+want, args)
	}
	require.Equal(t, "no at-risk-within threshold is set: the default of 10m applies to each status\n", run("unset at-risk-within all --where=region=kr"))
	run("unset working-days --where=region=KR")
	require.Equal(t, "no such calendar is set; nothing changed\n", run("unset working-days"))
	require.Equal(t, "no working days are set: thresholds count every day\n", run("unset working-days --where=service=food"))
}

func TestAnOverrideForOneRegionIsFollowedByTheGeneralThresholdOfThatTime(t *testing.T) {
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Zero(t, clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1").Code)
	for _, change := range []string{
		"CREATED=5h ASSIGNED=5h PICKED_UP=5h DELIVERING=5h RETURNING=5h --where=region=jeju --until=2h",
		"ASSIGNED=10m", "PICKED_UP=20m --until=1h", "DELIVERING=40m --until=3h",
	} {
		require.Zero(t, clitest.Invoke(t, strings.Fields("rules set stuck-after "+change+" "+broker)...).Code)
	}

	got := clitest.Invoke(t, "rules", "get", "-o", "json", broker).Stdout

	require.Equal(t, "[1800,600,1800,2400,1800]", gjson.Get(got, `in_force.#(where.region=="jeju")#.then.after_seconds`).Raw)
}

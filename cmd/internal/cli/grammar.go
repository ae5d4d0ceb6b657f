package cli

import (
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/correct"
	"deliverystat/cmd/internal/demo"
	"deliverystat/cmd/internal/operate"
	"deliverystat/cmd/internal/operate/counts"
	"deliverystat/cmd/internal/operate/flow"
	"deliverystat/cmd/internal/operate/report"
	"deliverystat/cmd/internal/operate/rules"
	"deliverystat/cmd/internal/operate/status"
	"deliverystat/cmd/internal/operate/verify"
	"deliverystat/cmd/internal/serve"
	"deliverystat/cmd/internal/setup"
	"deliverystat/cmd/internal/setup/profile"
)

//go:generate go test -run ^TestCommandReferenceIsCurrent$ . -update

// Grammar is the command line: the common flags, and the commands. The help of a command shows its example tags,
// and begins with the flags in its tag mainflags.
type Grammar struct {
	HelpAll helpAllFlag `help:"Show the help with all flags and their environment variables." argsonly:""`
	config.Common

	Demo        demo.Command               `kong:"cmd,set='notify=true',help='Run the service with an in-memory broker, on simulated deliveries or on your own topic or file.',group='Service commands',mainflags='topic events profile http-address',example='demo',example='demo --kafka-brokers=localhost:9092 --topic=my-events',example='demo --events=events.jsonl --profile=korean'"`
	Serve       serve.Command              `kong:"cmd,help='Count the deliveries in a Kafka topic and serve the counts over HTTP.',group='Service commands',mainflags='kafka-brokers topic-prefix sources profile dimensions time-zone stuck-after abandon-after api-token-file instance-id state-dir',example='serve --kafka-brokers=localhost:9092 --sources=my-events --instance-id=one'"`
	Simulate    setup.SimulateCommand      `cmd:"" help:"Produce simulated delivery events, and optionally their expected counts." group:"Service commands" example:"simulate --kafka-brokers=localhost:9092 --events=10000 --duplicates=0.1"`
	Topics      setup.TopicsCommand        `cmd:"" help:"Create or check the topics, or print their ACLs." group:"Setup commands"`
	Counts      counts.Command             `kong:"cmd,help='Print the counts of deliveries per status.',group='Diagnostic commands',example='counts --kafka-brokers=localhost:9092',example='counts --kafka-brokers=localhost:9092 --by=region --watch'"`
	Flow        flow.Command               `kong:"cmd,help='Print how many deliveries have entered and left each status in a period, and how long they stayed.',group='Diagnostic commands',example='flow --since=15m',example='flow --url=http://localhost:8080 --since=8h --by=store_id'"`
	Report      report.Command             `kong:"cmd,help='Print the outcomes, the on-time rate and the first attempts of last month, or of another period.',group='Diagnostic commands',example='report --kafka-brokers=localhost:9092 --by=service',example='report --kafka-brokers=localhost:9092 --month=2026-12 --by=attr.courier --output=csv'"`
	Status      status.Command             `kong:"cmd,help='Say whether all is well, and what to run next. Changes nothing.',group='Diagnostic commands',example='status --kafka-brokers=localhost:9092 --sources=my-events'"`
	Verify      verify.Command             `cmd:"" help:"Recount the deliveries, and compare with the published counts." group:"Diagnostic commands" example:"verify --kafka-brokers=localhost:9092 --from=events"`
	Explain     verify.ExplainCommand      `cmd:"" help:"Say how one delivery is counted, and which events have caused that." group:"Diagnostic commands" example:"explain D-1 --kafka-brokers=localhost:9092"`
	DeadLetters correct.DeadLettersCommand `cmd:"" help:"List or replay rejected records." group:"Diagnostic commands"`
	Warnings    operate.WarningsCommand    `cmd:"" help:"List or acknowledge warnings about missing events, missing fields and silent sources." group:"Diagnostic commands"`
	Rules       rules.Command              `cmd:"" help:"Show or change thresholds and working days while the service runs." group:"Operations commands"`
	Reread      correct.RereadCommand      `cmd:"" help:"Read the sources or the input again with the current profile, and correct the deliveries that differ. This repairs a changed profile, and rejected, ignored and skipped events." group:"Operations commands" mainflags:"sources" example:"reread orders --kafka-brokers=localhost:9092 --sources=orders=orders.yaml --dry-run"`
	Import      correct.ImportCommand      `cmd:"" help:"Publish a file of events to the input topic." group:"Operations commands" example:"import events.csv --kafka-brokers=localhost:9092 --dry-run"`
	Reconcile   correct.ReconcileCommand   `cmd:"" help:"Compare a database export with deliverystat, and correct the differences if asked." group:"Operations commands" example:"reconcile export.csv --kafka-brokers=localhost:9092 --as-of=now --repair"`
	Close       correct.CloseCommand       `cmd:"" help:"Close deliveries whose final event will never arrive." group:"Operations commands" example:"close D-1 D-2 --status=CANCELLED --reason=duplicates --kafka-brokers=localhost:9092"`
	Remove      correct.RemoveCommand      `cmd:"" help:"Remove deliveries from all counts, without an outcome: test orders, soft deletes and mistakes." group:"Operations commands" example:"remove D-1 D-2 --reason=tests --kafka-brokers=localhost:9092"`
	Archive     operate.ArchiveCommand     `cmd:"" help:"Write closed deliveries to daily Parquet files in a directory or S3." group:"Operations commands" example:"archive --kafka-brokers=localhost:9092 --to=./archive"`
	Outbox      setup.OutboxCommand        `cmd:"" help:"Check the pipeline from your outbox table to Kafka." group:"Diagnostic commands"`
	Leave       serve.LeaveCommand         `cmd:"" help:"Remove a stopped replica from the consumer groups, so that other replicas get its partitions immediately." group:"Operations commands" mainflags:"instance-id sources" example:"leave --kafka-brokers=localhost:9092 --instance-id=two"`
	Profile     profile.Command            `cmd:"" help:"Check or propose a profile, which maps your field names and statuses." group:"Setup commands"`
	Completion  completionCommand          `cmd:"" help:"Print the script with which a shell completes commands and flags." group:"Setup commands" example:"completion bash"`
	Version     serve.VersionCommand       `cmd:"" help:"Print the version." group:"Diagnostic commands" example:"version"`
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"reflect"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/IBM/sarama"
	"github.com/alecthomas/kong"

	"deliverystat/cmd/internal/brokers"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/exit"
	"deliverystat/desk"
	"deliverystat/processors/audit"
	"deliverystat/processors/kafka"
)

//go:generate go test -run ^TestCommandReferenceIsCurrent$ . -update

// commands is the grammar of the command line.
type commands struct {
	config.Common

	Demo        demoCommand        `kong:"cmd,set='http_address=127.0.0.1:8080',set='admin_address=127.0.0.1:8081',set='notify=true',help='Run the service with an in-memory broker, on simulated deliveries or your own events.',group='Service commands',example='demo',example='demo --events=events.jsonl --profile=korean'"`
	Serve       serveCommand       `kong:"cmd,set='http_address=:8080',set='admin_address=:8081',help='Count the deliveries in a Kafka topic and serve the counts over HTTP.',group='Service commands',example='serve --kafka-brokers=localhost:9092 --sources=my-events --instance-id=one'"`
	Simulate    simulateCommand    `cmd:"" help:"Produce simulated delivery events, and optionally their expected counts." group:"Service commands" example:"simulate --kafka-brokers=localhost:9092 --events=10000 --duplicates=0.1"`
	Topics      topicsCommand      `cmd:"" help:"Create or check the topics, or print their ACLs." group:"Setup commands"`
	Verify      verifyCommand      `cmd:"" help:"Recount and compare with the published counts." group:"Diagnostic commands" example:"verify --kafka-brokers=localhost:9092 --from=events"`
	Explain     explainCommand     `cmd:"" help:"Show each event of one delivery and its effect." group:"Diagnostic commands" example:"explain D-1 --kafka-brokers=localhost:9092"`
	DeadLetters deadLettersCommand `cmd:"" help:"List or replay rejected records." group:"Diagnostic commands"`
	Warnings    warningsCommand    `cmd:"" help:"List or acknowledge warnings about missing events, missing fields and silent sources." group:"Diagnostic commands"`
	Rules       rulesCommand       `cmd:"" help:"Show or change stuck thresholds while the service runs." group:"Operations commands"`
	Reread      rereadCommand      `cmd:"" help:"Read the sources or the input again with the current profile, and correct the deliveries that differ. This repairs a changed profile, and rejected, ignored and skipped events." group:"Operations commands" example:"reread orders --kafka-brokers=localhost:9092 --sources=orders=orders.yaml --dry-run"`
	Import      importCommand      `cmd:"" help:"Publish a file of events to the input." group:"Operations commands" example:"import events.csv --kafka-brokers=localhost:9092 --dry-run"`
	Reconcile   reconcileCommand   `cmd:"" help:"Compare an export of your database with the table, and optionally correct the differences." group:"Operations commands" example:"reconcile export.csv --kafka-brokers=localhost:9092 --as-of=now --apply"`
	Close       closeCommand       `cmd:"" help:"Close deliveries whose final event will never arrive." group:"Operations commands" example:"close D-1 D-2 --status=CANCELLED --reason=duplicates --kafka-brokers=localhost:9092"`
	Remove      removeCommand      `cmd:"" help:"Remove deliveries from all counts, without an outcome: test orders, soft deletes and mistakes." group:"Operations commands" example:"remove D-1 D-2 --reason=tests --kafka-brokers=localhost:9092"`
	Archive     archiveCommand     `cmd:"" help:"Write closed deliveries to daily Parquet files in a directory or S3." group:"Operations commands" example:"archive --kafka-brokers=localhost:9092 --to=./archive"`
	Outbox      outboxCommand      `cmd:"" help:"Check the outbox pipeline." group:"Diagnostic commands"`
	Leave       leaveCommand       `cmd:"" help:"Remove a stopped replica from the consumer groups, so that its partitions move immediately." group:"Operations commands" example:"leave --kafka-brokers=localhost:9092 --instance-id=two"`
	Profile     profileCommand     `cmd:"" help:"Check or propose a profile, which maps your field names and statuses." group:"Setup commands"`
	Version     versionCommand     `cmd:"" help:"Print the version." group:"Diagnostic commands" example:"version"`
}

// process is the environment of a command.
type process struct {
	args, env      []string
	stdin          io.Reader
	stdout, stderr io.Writer

	owned bool // the command has the process to itself, so it may change global state of libraries

	parsed   *config.Parsed
	common   *config.Common
	logger   *slog.Logger
	clusters []*brokers.Cluster // open until the command has run
	printErr error              // the first failure of printf or printTable
}

// connect connects to Kafka with the client ID deliverystat-NAME, and fails unless the required topics
// exist. The connection lasts until the command has run.
func (p *process) connect(ctx context.Context, name string, flags *config.Kafka, hasher kafka.Hasher, required ...string) (*brokers.Cluster, error) {
	client, err := flags.Client("deliverystat-"+name, hasher, p.logger)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	cluster, err := brokers.Connect(ctx, client, p.logger)
	if err != nil {
		return nil, err
	}
	p.clusters = append(p.clusters, cluster)
	return cluster, cluster.Require(required...)
}

// printf prints to standard output. If that fails, the command goes on, and fails at its end.
func (p *process) printf(format string, args ...any) {
	_, err := fmt.Fprintf(p.stdout, format, args...)
	p.printErr = cmp.Or(p.printErr, err)
}

// printTable is printf for aligned columns.
func (p *process) printTable(rows [][]string) {
	table := tabwriter.NewWriter(p.stdout, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		_, _ = fmt.Fprintln(table, strings.Join(row, "\t")) // Flush returns the error
	}
	p.printErr = cmp.Or(p.printErr, table.Flush())
}

// command is implemented by all commands.
type command interface {
	run(ctx context.Context, p *process) error
}

func checkTimeout(timeout time.Duration, problems *config.Problems) {
	if timeout <= 0 {
		problems.Add("timeout", "want more than 0, got %v", timeout)
	}
}

func checkNotNegative[N int | int64 | float64](flag string, n N, problems *config.Problems) {
	if n < 0 {
		problems.Add(flag, "want 0 or more, got %v", n)
	}
}

// run executes one invocation and returns its exit code. Each error is one line
// on stderr; several usage errors are one line each.
func run(ctx context.Context, p process) int {
	var grammar commands
	parsed, err := config.Parse(&grammar, config.Invocation{Args: p.args, Env: p.env, Stdout: p.stdout, Stderr: p.stderr},
		kong.Description("Exact live counts of deliveries per status, from Kafka."), kong.PostBuild(addExamples))
	if errors.Is(err, config.ErrHelp) {
		return exit.OK
	}
	if err == nil {
		p.parsed, p.common = parsed, &grammar.Common
		p.logger = newLogger(p.stderr, p.common)
		if p.owned {
			sarama.Logger = slog.NewLogLogger(p.logger.Handler(), slog.LevelDebug)
		}
		for _, name := range parsed.UnknownVariables {
			p.logger.Warn("unknown environment variable has no effect", "variable", name)
		}
		if ignored := parsed.IgnoredProperties; len(ignored) > 0 {
			p.logger.Info("ignoring Kafka client properties; deliverystat tunes its own clients", "properties", strings.Join(ignored, ","))
		}
		for _, warning := range parsed.PropertyWarnings {
			p.logger.Warn("security properties of the Kafka client have no effect", "finding", warning)
		}
		if selected, ok := reflect.TypeAssert[command](parsed.Context.Selected().Target.Addr()); ok {
			err = selected.run(ctx, &p)
		} else {
			err = fmt.Errorf("command %s cannot be run", parsed.Context.Command())
		}
		if err == nil && p.printErr != nil {
			err = fmt.Errorf("printing: %w", p.printErr)
		}
	}
	for _, cluster := range p.clusters {
		cluster.Close()
	}
	return report(p.stderr, err)
}

// report prints err and returns its exit code.
func report(w io.Writer, err error) int {
	if err == nil {
		return exit.OK
	}
	if usage, ok := errors.AsType[*config.UsageError](err); ok {
		for _, problem := range usage.Problems {
			_, _ = fmt.Fprintln(w, "deliverystat: "+problem) // there is no other place to report to
		}
		return exit.Usage
	}
	_, _ = fmt.Fprintln(w, "deliverystat: "+oneLine(err)) // as above
	switch {
	case errors.As(err, new(*audit.UnusableError)):
		err = exit.With(exit.Usage, err)
	case errors.As(err, new(*desk.UnconfirmedError)):
		err = exit.With(exit.Unreachable, err)
	}
	return exit.Code(err)
}

// oneLine returns the text of err on one line, with semicolons between joined errors.
func oneLine(err error) string {
	text := strings.ReplaceAll(strings.TrimSpace(config.WithoutKeytab(err.Error())), "\n", "; ")
	return strings.Join(strings.Fields(text), " ")
}

func newLogger(w io.Writer, c *config.Common) *slog.Logger {
	var level slog.Level
	_ = level.UnmarshalText([]byte(c.LogLevel)) // its four values were checked
	options := &slog.HandlerOptions{Level: level, ReplaceAttr: config.RedactKeytab}
	if c.LogFormat == "text" || c.LogFormat == "auto" && isTerminal(w) {
		return slog.New(slog.NewTextHandler(w, options))
	}
	return slog.New(slog.NewJSONHandler(w, options))
}

func isTerminal(w any) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// addExamples appends the example tags of each command to its help.
func addExamples(k *kong.Kong) error {
	return kong.Visit(k.Model, func(v kong.Visitable, next kong.Next) error {
		if node, ok := v.(*kong.Node); ok && node.Type == kong.CommandNode {
			node.Detail = strings.TrimSpace(node.Detail + "\n\nExamples:\n\n  " + strings.Join(examples(node), "\n  "))
		}
		return next(nil)
	})
}

// examples returns the example command lines of a command and its subcommands.
func examples(node *kong.Node) []string {
	var lines []string
	for _, args := range node.Tag.GetAll("example") {
		lines = append(lines, "deliverystat "+args)
	}
	for _, child := range node.Children {
		lines = append(lines, examples(child)...)
	}
	return lines
}

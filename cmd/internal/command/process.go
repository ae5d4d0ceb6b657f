package command

import (
	"context"
	"fmt"
	"io"
	"log/slog"

	"deliverystat/cmd/internal/config"
	"deliverystat/internal/memory"
	"deliverystat/internal/terminal"
	"deliverystat/kafka"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/processors/topics"
)

// Command is implemented by all commands. The fields of a command are its flags, which config.Parse sets.
type Command interface {
	Run(ctx context.Context, p *Process) error
}

// Process is the environment of a command.
type Process struct {
	Args, Env      []string
	Stdin          io.Reader
	Stdout, Stderr io.Writer

	Owned bool // the command has the process to itself, so it may change global state of libraries

	// Set before the command runs.
	Parsed *config.Parsed // nil for the comparison that the demo runs
	Common *config.Common
	Logger *slog.Logger

	clusters []*brokers.Cluster // open until the command has run
	progress *terminal.Progress
	memory   *memory.Budget
	heap     *heapPacer
	out      *terminal.Printer
}

// Execute runs a command, and then closes the connections that the command has opened.
func (p *Process) Execute(ctx context.Context, c Command) error {
	err := c.Run(ctx, p)
	for _, cluster := range p.clusters {
		cluster.Close()
	}
	if err != nil {
		p.Out().MakeRoom()
	}
	if printErr := p.Out().Err(); err == nil && printErr != nil {
		return fmt.Errorf("printing: %w", printErr)
	}
	return err
}

// Connect connects to Kafka with the client ID deliverystat-NAME, and fails unless the required topics
// exist. The connection lasts until the command has run.
func (p *Process) Connect(ctx context.Context, name string, flags *config.Kafka, hasher kafka.Hasher, required ...string) (*brokers.Cluster, error) {
	client, err := flags.Client("deliverystat-"+name, hasher, p.Logger)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	cluster, err := brokers.Connect(ctx, client, p.Logger)
	if err != nil {
		return nil, err
	}
	p.clusters = append(p.clusters, cluster)
	return cluster, cluster.Require(required...)
}

// RequireCreated is [brokers.Cluster.Require] for topics that topics create makes. If a topic is missing, the error has
// that command.
func (p *Process) RequireCreated(cluster *brokers.Cluster, names ...string) error {
	err := cluster.Require(names...)
	if exit.Code(err) != exit.Usage {
		return err
	}
	create := topics.OnBrokers(p.Parsed.CommandLine("topics create"), cluster.Size())
	return fmt.Errorf("%w; check --topic-prefix, or create the missing topics with: %s", err, create)
}

// Out returns the printer of standard output. If it fails, the command goes on, and fails at its end.
func (p *Process) Out() *terminal.Printer {
	if p.out == nil {
		p.out = p.NewPrinter(p.Stdout)
		p.out.All = p.Parsed != nil && p.Parsed.ShowsAll()
	}
	return p.out
}

// NewPrinter returns a printer with the time zone of the command.
func (p *Process) NewPrinter(w io.Writer) *terminal.Printer {
	out := terminal.NewPrinter(w)
	if p.Parsed != nil {
		out.Zone = p.Parsed.Zone()
	}
	return out
}

// Printf prints text that needs no layout, and has no stored text.
func (p *Process) Printf(format string, args ...any) { p.Out().Raw(fmt.Sprintf(format, args...)) }

// NewLogger returns the logger that --log-level and --log-format describe.
func NewLogger(w io.Writer, c *config.Common) *slog.Logger {
	options := logOptions(c)
	if c.LogFormat == "text" || c.LogFormat == "auto" && terminal.Is(w) {
		return slog.New(slog.NewTextHandler(w, options))
	}
	return slog.New(slog.NewJSONHandler(w, options))
}

// NewReportLogger returns the logger of a command that prints its report to the same terminal: text without times.
func NewReportLogger(w io.Writer, c *config.Common) *slog.Logger {
	options := logOptions(c)
	options.ReplaceAttr = func(groups []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return config.RedactKeytab(groups, a)
	}
	return slog.New(slog.NewTextHandler(w, options))
}

func logOptions(c *config.Common) *slog.HandlerOptions {
	var level slog.Level
	_ = level.UnmarshalText([]byte(c.LogLevel)) // its four values were checked
	return &slog.HandlerOptions{Level: level, ReplaceAttr: config.RedactKeytab}
}

// Progress returns the progress of the command: a line if standard error is a terminal, and otherwise log entries.
func (p *Process) Progress() *terminal.Progress {
	switch {
	case p.progress != nil:
	case terminal.Is(p.Stderr):
		p.progress = &terminal.Progress{Terminal: p.Stderr}
	default:
		p.progress = &terminal.Progress{Logger: p.Logger}
	}
	return p.progress
}

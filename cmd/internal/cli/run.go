package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"reflect"
	"slices"
	"strings"

	"github.com/IBM/sarama"
	"github.com/alecthomas/kong"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/desk"
	"deliverystat/internal/terminal"
	"deliverystat/kafka"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/table"
)

// Run executes one invocation and returns its exit code. Each error is one message
// on stderr; several usage errors are one message each.
func Run(ctx context.Context, p command.Process) int {
	if len(p.Args) == 0 { // a script that has lost its command must still fail
		p.Args, p.Stdout = []string{"--help"}, p.Stderr
		Run(ctx, p)
		return exit.Usage
	}
	if isCompletionRequest(p.Args[0]) {
		return printError(p.Stderr, complete(ctx, &p))
	}
	if p.Args[0] == "completion" { // a shell starts in any folder, where DELIVERYSTAT_CONFIG may name no file
		p.Env = nil
	}
	var grammar Grammar
	parsed, err := config.Parse(&grammar, config.Invocation{Args: resolveAliases(p.Args), Env: p.Env, Stdout: p.Stdout, Stderr: p.Stderr},
		kong.Description("Exact live counts of deliveries per status, from Kafka."), kong.Help(printHelp))
	if errors.Is(err, config.ErrHelp) {
		return exit.OK
	}
	if err != nil {
		return printError(p.Stderr, err)
	}
	p.Parsed, p.Common = parsed, &grammar.Common
	p.Logger = command.NewLogger(p.Stderr, p.Common)
	if parsed.Reports() && terminal.Is(p.Stderr) && !parsed.IsArgument("log-format") { // the settings have the format of serve
		p.Logger = command.NewReportLogger(p.Stderr, p.Common)
	}
	if p.Owned {
		sarama.Logger = slog.NewLogLogger(p.Logger.Handler(), slog.LevelDebug)
	}
	logUnusedSettings(p.Logger, parsed)
	selected, ok := reflect.TypeAssert[command.Command](parsed.Context.Selected().Target.Addr())
	if !ok {
		return printError(p.Stderr, fmt.Errorf("command %s cannot be run", parsed.Context.Command()))
	}
	return printError(p.Stderr, p.Execute(ctx, selected))
}

// resolveAliases rewrites the forms in which other programs are asked for their help and their version.
func resolveAliases(args []string) []string {
	switch args[0] {
	case "help":
		return slices.Concat(args[1:], []string{"--help"})
	case "--version":
		return slices.Concat([]string{"version"}, args[1:])
	}
	return args
}

func logUnusedSettings(logger *slog.Logger, parsed *config.Parsed) {
	for _, warning := range parsed.FileWarnings {
		logger.Warn("settings of the configuration file have no effect", "finding", warning)
	}
	for _, name := range parsed.UnknownVariables {
		logger.Warn("unknown environment variable has no effect", "variable", name)
	}
	if ignored := parsed.IgnoredProperties; len(ignored) > 0 {
		logger.Info("ignoring Kafka client properties; deliverystat tunes its own clients", "properties", strings.Join(ignored, ","))
	}
	for _, warning := range parsed.PropertyWarnings {
		logger.Warn("security properties of the Kafka client have no effect", "finding", warning)
	}
}

// printError prints err and returns its exit code. Many errors have a command, so none is wrapped.
func printError(w io.Writer, err error) int {
	if err == nil {
		return exit.OK
	}
	out := terminal.NewPrinter(w) // there is no other place to report its failure to
	if usage, ok := errors.AsType[*config.UsageError](err); ok {
		for _, problem := range usage.Problems {
			out.Unwrapped("deliverystat: " + problem)
		}
		return exit.Usage
	}
	if kafka.Forbidden(err) {
		err = fmt.Errorf("%w; deploy/kafka/README.md#acls lists the required ACLs", err)
	}
	out.Unwrapped("deliverystat: " + oneLine(err))
	switch {
	case errors.As(err, new(*table.UnusableError)):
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

package cli_test

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/cmd/internal/cli"
	"deliverystat/cmd/internal/config"
	"deliverystat/internal/testtier"
)

func application(t *testing.T) *kong.Application {
	t.Helper()
	// With a flag before the command, the model has all commands.
	parsed, err := config.Parse(&cli.Grammar{}, config.Invocation{Args: []string{"--log-level=info", "version"}})
	require.NoError(t, err)
	require.Greater(t, len(parsed.Context.Model.Children), 1)
	return parsed.Context.Model
}

func TestACommandIsParsedWithoutTheOthersAndStillKnowsTheirFlags(t *testing.T) {
	t.Parallel()
	parsed, err := config.Parse(&cli.Grammar{}, config.Invocation{
		Args: []string{"dead-letters", "list", "--kafka-brokers=a:1"},
		Env:  []string{"DELIVERYSTAT_STATE_DIR=state", "DELIVERYSTAT_STATE_FOLDER=state"},
	})

	require.NoError(t, err)
	require.Len(t, parsed.Context.Model.Children, 1)
	require.Equal(t, []string{"DELIVERYSTAT_STATE_FOLDER"}, parsed.UnknownVariables)
	require.Equal(t, "deliverystat topics check --kafka-brokers=a:1", parsed.NextCommand("topics check"))
}

// forEachHelp runs a subtest for the program, each command and each subcommand, with the output of a help flag.
func forEachHelp(t *testing.T, flag string, check func(t *testing.T, node *kong.Node, help string)) {
	t.Helper()
	nodes := []*kong.Node{application(t).Node}
	for i := 0; i < len(nodes); i++ {
		nodes = append(nodes, nodes[i].Children...)
	}
	require.Greater(t, len(nodes), 30)
	for _, node := range nodes {
		t.Run(node.FullPath(), func(t *testing.T) { check(t, node, helpOf(t, node.Path()+" "+flag)) })
	}
}

func helpOf(t *testing.T, args string) string {
	t.Helper()
	got := clitest.Invoke(t, strings.Fields(args)...)
	require.Zero(t, got.Code)
	require.Empty(t, got.Stderr)
	return got.Stdout
}

// describedFlags returns the names of the flags that have an entry in a help text, in order.
func describedFlags(help string) (names []string) {
	for _, match := range regexp.MustCompile(`(?m)^(?:  |  -[how], |      )--([a-z0-9-]+)(?:=|  |$)`).FindAllStringSubmatch(help, -1) {
		names = append(names, match[1])
	}
	return names
}

func TestHelpFitsOnAScreen(t *testing.T) {
	testtier.Slow(t)
	forEachHelp(t, "--help", func(t *testing.T, node *kong.Node, help string) {
		for line := range strings.SplitSeq(help, "\n") {
			require.LessOrEqual(t, utf8.RuneCountInString(line), 80, line)
		}
		if node.Path() != "serve" {
			require.LessOrEqual(t, strings.Count(help, "\n"), 60, help)
		}
	})
}

func TestHelpHasThePurposeAndValidExamples(t *testing.T) {
	testtier.Slow(t)
	forEachHelp(t, "--help", func(t *testing.T, node *kong.Node, help string) {
		purpose := node.Help
		if node.Type == kong.ApplicationNode {
			purpose = "Exact live counts of deliveries"
		}
		require.NotEmpty(t, purpose)
		require.Contains(t, strings.Join(strings.Fields(help), " "), purpose)
		_, examples, found := strings.Cut(help, "\nExamples:\n")
		require.True(t, found)
		examples, _, _ = strings.Cut(examples, "\n\n")
		for example := range strings.SplitSeq(strings.ReplaceAll(examples, "\\\n", ""), "\n") {
			words := strings.Fields(example)
			require.NotEmpty(t, words)
			require.Equal(t, "deliverystat", words[0])
			parsed, err := config.Parse(&cli.Grammar{}, config.Invocation{Args: words[1:]})
			require.NoError(t, err, example)
			require.True(t, strings.HasPrefix(parsed.Context.Selected().FullPath(), node.FullPath()), example)
		}
	})
}

func TestHelpDescribesTheOwnFlagsOfACommand(t *testing.T) {
	testtier.Slow(t)
	connection := []string{"Kafka connection", "Schema registry"}
	ofServe := []string{"Topics", "Event format", "Counting", "Sign-in", "Notifications", "Replica", "HTTP API"}
	forEachHelp(t, "--help", func(t *testing.T, node *kong.Node, help string) {
		require.Contains(t, help, "--help-all")
		for _, child := range node.Children {
			require.Contains(t, help, "\n  "+child.Name+"  ")
		}
		if len(node.Children) > 0 {
			return
		}
		for _, arg := range node.Positional {
			require.Contains(t, help, "\n  "+arg.Summary()+"  ")
		}
		described := describedFlags(help)
		for _, f := range node.Flags {
			switch {
			case f.Group != nil && slices.Contains(connection, f.Group.Title):
				require.Regexp(t, `\nConnection flags: .*--(`+f.Name+`|kafka-\*|schema-registry-\*)`, help)
			case f.Group != nil && slices.Contains(ofServe, f.Group.Title) && node.Path() != "serve":
				require.Regexp(t, `--`+f.Name+`\b|all flags of serve`, help)
			default:
				require.Contains(t, described, f.Name)
			}
		}
	})
}

func TestHelpAllDescribesEveryFlag(t *testing.T) {
	testtier.Slow(t)
	forEachHelp(t, "--help-all", func(t *testing.T, node *kong.Node, help string) {
		require.NotContains(t, help, "…,...")
		described := describedFlags(help)
		flags := slices.Concat(node.AllFlags(false)...)
		require.NotEmpty(t, flags)
		for _, f := range flags {
			require.Contains(t, described, f.Name)
		}
		for _, example := range cli.Examples(node) {
			require.Contains(t, help, example)
		}
	})
}

// These are the settings of docs/start/first-day.md.
func TestTheHelpOfServeBeginsWithTheFlagsThatMostUsersNeed(t *testing.T) {
	_, flags, _ := strings.Cut(helpOf(t, "serve --help"), "\nFlags:\n")
	first, _, _ := strings.Cut(flags, "\n\n")

	require.Equal(t, []string{
		"kafka-brokers", "topic-prefix", "sources", "profile", "dimensions", "time-zone", "stuck-after", "abandon-after", "api-token-file", "instance-id", "state-dir",
	}, describedFlags(first))
}

func TestHelpNamesTheFlagsThatItLeavesOut(t *testing.T) {
	for command, want := range map[string]string{
		"status":      "Connection flags: --kafka-brokers, --kafka-*, --schema-registry-*\nAlso takes all flags of serve.\n",
		"demo":        "Also takes all flags of serve, except --instance-id, --state-dir\n",
		"close":       "Connection flags: --kafka-brokers, --kafka-*\nAlso takes these flags of serve: --topic-prefix, ",
		"topics acls": "Connection flags: --kafka-config-file\n",
		"version":     "\n\nCommon flags: --config, --log-format, --log-level\n",
	} {
		require.Contains(t, helpOf(t, command+" --help"), want)
	}
}

func TestHelpIgnoresTheOtherArguments(t *testing.T) {
	testtier.Slow(t)
	for _, flag := range []string{"-h", "--help", "--help-all"} {
		want := helpOf(t, "explain "+flag)
		for _, args := range []string{flag + " explain", "explain D-1 " + flag, "explain --unknown " + flag, "explain --timeout=soon " + flag} {
			require.Equal(t, want, helpOf(t, args), args)
		}
	}
}

func TestHelpAllIsNoSetting(t *testing.T) {
	parsed, err := config.Parse(&cli.Grammar{}, config.Invocation{Args: []string{"version"}, Env: []string{"DELIVERYSTAT_HELP_ALL=true"}})

	require.NoError(t, err)
	require.Equal(t, []string{"DELIVERYSTAT_HELP_ALL"}, parsed.UnknownVariables)
	require.NotContains(t, parsed.Effective(), config.HelpAll)
}

func TestTheFlagsOfServeAreGrouped(t *testing.T) {
	for _, f := range commandNamed(t, "serve").Flags {
		require.NotNil(t, f.Group, "--%s", f.Name)
	}
}

func TestCommandReferenceIsCurrent(t *testing.T) {
	const path = "../../../docs/reference/commands.md"
	want := reference(t)
	if *clitest.Update {
		require.NoError(t, os.WriteFile(path, []byte(want), 0o600))
	}
	got, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, want, string(got), "run make generate")
}

func commandNamed(t *testing.T, path string) *kong.Node {
	t.Helper()
	leaves := application(t).Leaves(true)
	return leaves[slices.IndexFunc(leaves, func(n *kong.Node) bool { return n.Path() == path })]
}

// flagGroups holds the list items of the flags that commands share, by group.
type flagGroups struct {
	titles []string
	items  map[string][]string
	byName map[string]string
}

func (g *flagGroups) add(flags []*kong.Flag) {
	for _, f := range flags {
		if f.Group == nil || g.byName[f.Group.Title+f.Name] != "" {
			continue
		}
		if g.items[f.Group.Title] == nil {
			g.titles = append(g.titles, f.Group.Title)
		}
		g.items[f.Group.Title] = append(g.items[f.Group.Title], flagItem(f))
		g.byName[f.Group.Title+f.Name] = flagItem(f)
	}
}

// flagName returns the long form of a flag, with its default or its placeholder.
func flagName(f *kong.Flag) string {
	name := "--" + f.Name
	switch {
	case f.Default != "":
		name += "=" + f.Default
	case !f.IsBool():
		name += "=" + f.FormatPlaceHolder()
	}
	return "`" + name + "`"
}

func flagItem(f *kong.Flag) string { return flagItemAs(flagName(f), f) }

func flagItemAs(name string, f *kong.Flag) string {
	if f.Short != 0 {
		name = fmt.Sprintf("`-%c`, %s", f.Short, name)
	}
	return fmt.Sprintf("- %s: %s\n", name, f.Help)
}

// recurringFlags returns the flags without a group that several commands describe alike, by name. If a name has
// several such descriptions, the most frequent one wins.
func recurringFlags(commands []*kong.Node) map[string]*kong.Flag {
	type description struct{ name, help string }
	uses, mostUses, recurring := map[description]int{}, map[string]int{}, map[string]*kong.Flag{}
	for _, node := range commands {
		for _, f := range node.Flags {
			if f.Group != nil {
				continue
			}
			d := description{f.Name, f.Help}
			if uses[d]++; uses[d] > max(1, mostUses[f.Name]) {
				mostUses[f.Name], recurring[f.Name] = uses[d], f
			}
		}
	}
	return recurring
}

// reference renders docs/reference/commands.md. Flags that commands share are described once, and a
// command links only to the groups that serve lacks. A command names its recurring flags with its own defaults.
func reference(t *testing.T) string {
	t.Helper()
	app := application(t)
	groups := &flagGroups{items: map[string][]string{}, byName: map[string]string{}}
	groups.add(app.Flags)
	groups.add(commandNamed(t, "serve").Flags) // first, because demo has other default addresses
	groupsOfServe := slices.Clone(groups.titles)
	for _, node := range app.Leaves(true) {
		groups.add(node.Flags)
	}

	recurring := recurringFlags(app.Leaves(true))

	var b strings.Builder
	b.WriteString("<!-- Generated from the help texts by `make generate`. -->\n# Commands and flags\n\n" +
		"A flag is shown with its default or, in capitals, a placeholder. Every command takes the [common flags](#common-flags).\n" +
		"`deliverystat COMMAND --help` describes the command's own flags, and `--help-all` adds the [shared flags](#shared-flags) that it takes.\n" +
		"[Configuration](configuration.md) covers environment variables, files and exit codes.\n\n## Commands\n")
	for _, node := range app.Leaves(true) {
		fmt.Fprintf(&b, "\n### `%s`\n\n%s\n\n```sh\n%s\n```\n", node.Path(), strings.TrimSpace(node.Help+" "+node.Detail), strings.Join(cli.Examples(node), "\n"))
		var own, named, links []string
		for _, arg := range node.Positional {
			own = append(own, fmt.Sprintf("- `%s`: %s\n", arg.Summary(), arg.Help))
		}
		for _, f := range node.Flags {
			switch shared, recurs := recurring[f.Name]; {
			case f.Group == nil && recurs && shared.Help == f.Help:
				named = append(named, flagName(f))
			case f.Group == nil || groups.byName[f.Group.Title+f.Name] != flagItem(f):
				own = append(own, flagItem(f))
			}
			if f.Group != nil && !slices.Contains(groupsOfServe, f.Group.Title) {
				links = append(links, fmt.Sprintf("[%s](#%s)", f.Group.Title, strings.ReplaceAll(strings.ToLower(f.Group.Title), " ", "-")))
			}
		}
		if named != nil {
			own = append(own, "- [Also](#recurring-flags): "+strings.Join(named, ", ")+"\n")
		}
		if links != nil {
			own = append(own, "- "+strings.Join(slices.Compact(links), ", ")+"\n")
		}
		if own != nil {
			b.WriteString("\n" + strings.Join(own, ""))
		}
	}
	b.WriteString("\n## Recurring flags\n\nA command lists these flags after *Also*, with its own defaults.\n\n")
	for _, name := range slices.Sorted(maps.Keys(recurring)) {
		b.WriteString(flagItemAs("`--"+name+"`", recurring[name]))
	}
	b.WriteString("\n## Shared flags\n")
	for _, title := range groups.titles {
		fmt.Fprintf(&b, "\n### %s\n\n%s", title, strings.Join(groups.items[title], ""))
	}
	return b.String()
}

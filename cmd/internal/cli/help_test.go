package cli_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/cli"
	"deliverystat/cmd/internal/clitest"
	"deliverystat/cmd/internal/config"
	"deliverystat/internal/testtier"
)

func model(t *testing.T) *kong.Application {
	t.Helper()
	parsed, err := config.Parse(&cli.Grammar{}, config.Invocation{Args: []string{"version"}})
	require.NoError(t, err)
	return parsed.Context.Model
}

func TestEachCommandHasAValidExampleInItsHelp(t *testing.T) {
	testtier.Slow(t)
	for _, node := range model(t).Leaves(true) {
		t.Run(node.Path(), func(t *testing.T) {
			help := clitest.Invoke(t, append(strings.Fields(node.Path()), "--help")...)
			require.Zero(t, help.Code)
			require.NotContains(t, help.Stdout, "…,...")
			require.NotEmpty(t, cli.Examples(node))
			for _, line := range cli.Examples(node) {
				require.Contains(t, help.Stdout, line)
				parsed, err := config.Parse(&cli.Grammar{}, config.Invocation{Args: strings.Fields(line)[1:]})
				require.NoError(t, err, line)
				require.Equal(t, node.Path(), parsed.Context.Selected().Path())
			}
		})
	}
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
	leaves := model(t).Leaves(true)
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

func flagItem(f *kong.Flag) string {
	name := "--" + f.Name
	switch {
	case f.Default != "":
		name += "=" + f.Default
	case !f.IsBool():
		name += "=" + f.FormatPlaceHolder()
	}
	return fmt.Sprintf("- `%s`: %s\n", name, f.Help)
}

// reference renders docs/reference/commands.md. Flags that commands share are described once.
func reference(t *testing.T) string {
	t.Helper()
	app := model(t)
	groups := &flagGroups{items: map[string][]string{}, byName: map[string]string{}}
	groups.add(app.Flags)
	groups.add(commandNamed(t, "serve").Flags) // first, because demo has other default addresses
	for _, node := range app.Leaves(true) {
		groups.add(node.Flags)
	}

	var b strings.Builder
	b.WriteString("<!-- Generated from the help texts by `make generate`. -->\n# Commands and flags\n\n" +
		"A flag is shown with its default or, in capitals, a placeholder. Every command takes the [common flags](#common-flags).\n" +
		"[Configuration](configuration.md) covers environment variables, files and exit codes.\n\n## Commands\n")
	for _, node := range app.Leaves(true) {
		fmt.Fprintf(&b, "\n### `%s`\n\n%s\n\n```sh\n%s\n```\n", node.Path(), strings.TrimSpace(node.Help+" "+node.Detail), strings.Join(cli.Examples(node), "\n"))
		var own, links []string
		for _, arg := range node.Positional {
			own = append(own, fmt.Sprintf("- `%s`: %s\n", arg.Summary(), arg.Help))
		}
		shared := map[string][]string{}
		for _, f := range node.Flags {
			switch {
			case f.Group == nil:
				own = append(own, flagItem(f))
			case groups.byName[f.Group.Title+f.Name] != flagItem(f):
				own = append(own, flagItem(f))
				fallthrough
			default:
				shared[f.Group.Title] = append(shared[f.Group.Title], "`--"+f.Name+"`")
			}
		}
		for _, title := range groups.titles {
			link := fmt.Sprintf("[%s](#%s)", title, strings.ReplaceAll(strings.ToLower(title), " ", "-"))
			if n := len(shared[title]); n == len(groups.items[title]) {
				links = append(links, link)
			} else if n > 0 {
				links = append(links, link+" (only "+strings.Join(shared[title], ", ")+")")
			}
		}
		if links != nil {
			own = append(own, "- "+strings.Join(links, ", ")+"\n")
		}
		b.WriteString("\n" + strings.Join(own, ""))
	}
	b.WriteString("\n## Shared flags\n")
	for _, title := range groups.titles {
		fmt.Fprintf(&b, "\n### %s\n\n%s", title, strings.Join(groups.items[title], ""))
	}
	return b.String()
}

package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/alecthomas/kong"
	"github.com/spf13/cobra"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
)

// kong has no completion, so cobra provides the scripts and answers their requests, from a copy of kong's model.

// completionCommand is deliverystat completion.
type completionCommand struct {
	Shell string `arg:"" help:"One of bash, zsh and fish." enum:"bash,zsh,fish"`
}

// Help returns the long description of the command.
func (*completionCommand) Help() string {
	return "For bash, install the package bash-completion, and add this line to ~/.bashrc: source <(deliverystat completion bash)"
}

// Run implements command.Command.
func (c *completionCommand) Run(_ context.Context, p *command.Process) error {
	root := &cobra.Command{Use: p.Parsed.Context.Model.Name}
	switch c.Shell {
	case "bash":
		return root.GenBashCompletionV2(p.Stdout, true)
	case "zsh":
		return root.GenZshCompletion(p.Stdout)
	default:
		return root.GenFishCompletion(p.Stdout, true)
	}
}

// isCompletionRequest reports whether the first argument comes from a script of [completionCommand].
func isCompletionRequest(arg string) bool {
	return arg == cobra.ShellCompRequestCmd || arg == cobra.ShellCompNoDescRequestCmd
}

// complete prints the words that can continue a command line. It reads no settings, which may be invalid.
func complete(ctx context.Context, p *command.Process) error {
	root := completable(config.Model(&Grammar{}))
	root.CompletionOptions.DisableDefaultCmd = true
	root.SetArgs(p.Args)
	root.SetOut(p.Stdout)
	root.SetErr(io.Discard)
	if err := root.ExecuteContext(ctx); err != nil {
		return fmt.Errorf("completing the command line: %w", err)
	}
	return nil
}

// completable returns a command with its subcommands and flags, in the form that cobra completes.
func completable(node *kong.Node) *cobra.Command {
	c := &cobra.Command{Use: node.Name, Short: node.Help, Run: func(*cobra.Command, []string) {}}
	for _, child := range node.Children {
		c.AddCommand(completable(child))
	}
	if len(node.Positional) > 0 && node.Positional[0].Enum != "" {
		c.ValidArgs = node.Positional[0].EnumSlice()
	}
	for _, f := range node.Flags {
		short := ""
		if f.Short != 0 {
			short = string(f.Short)
		}
		if f.IsBool() {
			c.PersistentFlags().BoolP(f.Name, short, false, f.Help)
			continue
		}
		c.PersistentFlags().StringP(f.Name, short, "", f.Help)
		if values := f.Tag.Get("oneof"); values != "" {
			choices := cobra.FixedCompletions(strings.Split(values, ","), cobra.ShellCompDirectiveNoFileComp)
			_ = c.RegisterFlagCompletionFunc(f.Name, choices) // it fails only for an unknown flag
		}
	}
	return c
}

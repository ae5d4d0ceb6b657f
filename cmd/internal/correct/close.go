package correct

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/samples"
	"deliverystat/internal/plaintext"
	"deliverystat/internal/terminal"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/repair/corrections"
)

// CloseCommand is deliverystat close.
type CloseCommand struct {
	Flags `set:"required_reason= (required)"`
	samples.EncodingFlag
	config.OutputFlag

	IDs    deliveryIDs `arg:"" optional:"" sep:"none" name:"id" help:"Delivery IDs. With - or no ID, the IDs are read from standard input, one per line."`
	Status string      `help:"Terminal status (required)." placeholder:"STATUS"`
	DryRun bool        `help:"Report what would be closed, and write nothing."`
}

// Check implements config.Checker.
func (c *CloseCommand) Check(problems *config.Problems) {
	c.Flags.Check(problems)
	problems.AddError("encoding", c.Encoding.Check())
	if c.Status == "" {
		problems.Add("status", "required: a terminal status such as CANCELLED")
	}
	if plaintext.Printable(c.Reason) == "" {
		problems.Add("reason", "required: it is shown in the timeline, the summary and the archive")
	}
}

// Run implements command.Command.
func (c *CloseCommand) Run(ctx context.Context, p *command.Process) error {
	out := &results{out: p.Out(), asJSON: c.WantsJSON()}
	return withIDs(ctx, p, &c.Flags, out, "close", c.IDs, c.Encoding, func(ctx context.Context, table *corrections.Table, ids []string) error {
		status, err := table.Settings.Lifecycle.FindTerminal(c.Status)
		if err != nil {
			return exit.With(exit.Usage, fmt.Errorf("--status: %w", err))
		}
		return closeDeliveries(ctx, table, ids, status, c.Mark(model.CorrectionClose, ""), c.DryRun, out)
	})
}

// RemoveCommand is deliverystat remove.
type RemoveCommand struct {
	Flags `set:"required_reason= (required)"`
	samples.EncodingFlag
	config.OutputFlag

	IDs    deliveryIDs `arg:"" optional:"" sep:"none" name:"id" help:"Delivery IDs. With - or no ID, the IDs are read from standard input, one per line."`
	DryRun bool        `help:"Report what would be removed, and write nothing."`
}

// Check implements config.Checker.
func (c *RemoveCommand) Check(problems *config.Problems) {
	c.Flags.Check(problems)
	problems.AddError("encoding", c.Encoding.Check())
	if plaintext.Printable(c.Reason) == "" {
		problems.Add("reason", "required: it is shown by explain, and in the retraction of a summary")
	}
}

// Run implements command.Command.
func (c *RemoveCommand) Run(ctx context.Context, p *command.Process) error {
	out := &results{out: p.Out(), asJSON: c.WantsJSON()}
	return withIDs(ctx, p, &c.Flags, out, "remove", c.IDs, c.Encoding, func(ctx context.Context, table *corrections.Table, ids []string) error {
		return removeDeliveries(ctx, table, ids, c.Mark(model.CorrectionRemove, ""), c.DryRun, out)
	})
}

// deliveryIDs is not a []string, which would be split at commas.
type deliveryIDs []string

// withIDs calls f with the table and the IDs of the arguments and of standard input, unless there are none. name is that of the command.
func withIDs(ctx context.Context, p *command.Process, o *Flags, out *results, name string, args deliveryIDs, encoding samples.Encoding,
	f func(context.Context, *corrections.Table, []string) error,
) error {
	return o.RunLong(ctx, p, name, func(ctx context.Context) error {
		ids, err := allIDs(ctx, p, args, encoding)
		if err != nil {
			return exit.With(exit.Usage, err)
		}
		if len(ids) == 0 {
			out.finish()
			_, err := fmt.Fprintln(p.Stderr, "no delivery IDs on standard input; nothing to "+name)
			return err
		}
		table, err := o.OpenTable(ctx, p, name, nil)
		if err != nil {
			return err
		}
		return f(ctx, table, ids)
	})
}

// allIDs returns the IDs of the arguments, and those of standard input if the arguments ask for them.
func allIDs(ctx context.Context, p *command.Process, args deliveryIDs, encoding samples.Encoding) ([]string, error) {
	ids := slices.DeleteFunc(slices.Clone(args), func(id string) bool { return id == "-" })
	if len(args) == 0 && terminal.Is(p.Stdin) {
		return nil, errors.New("no delivery IDs: pass them as arguments, or on standard input")
	}
	if len(args) == 0 || len(ids) < len(args) {
		listed, err := readIDs(terminal.Interruptible(ctx, p.Stdin), encoding)
		if err != nil {
			return nil, err
		}
		ids = append(ids, listed...)
	}
	if i := slices.IndexFunc(ids, func(id string) bool { return !model.ValidID(id) }); i >= 0 {
		return nil, fmt.Errorf("%.64q is not a delivery ID: want 1 to 256 bytes of UTF-8 without control characters", ids[i])
	}
	return ids, nil
}

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"deliverystat/codecs"
	"deliverystat/internal/base/exit"
	"deliverystat/internal/commands/corrections"
)

// deliveryIDs is not a []string, which would be split at commas.
type deliveryIDs []string

// read returns the IDs of the arguments and of standard input. verb is what the command would do with them.
func (args deliveryIDs) read(ctx context.Context, p *process, verb string) ([]string, error) {
	ids := slices.DeleteFunc(slices.Clone(args), func(id string) bool { return id == "-" })
	if len(args) == 0 && isTerminal(p.stdin) {
		return nil, exit.With(exit.Usage, errors.New("no delivery IDs: pass them as arguments, or on standard input"))
	}
	if len(args) == 0 || len(ids) < len(args) {
		listed, err := corrections.ReadIDs(corrections.Interruptible(ctx, p.stdin))
		if err != nil {
			return nil, exit.With(exit.Usage, err)
		}
		ids = append(ids, listed...)
	}
	if len(ids) == 0 {
		_, err := fmt.Fprintln(p.stderr, "no delivery IDs on standard input; nothing to "+verb)
		return nil, err
	}
	if i := slices.IndexFunc(ids, func(id string) bool { return !codecs.ValidID(id) }); i >= 0 {
		return nil, exit.With(exit.Usage, fmt.Errorf("%.64q is not a delivery ID: want 1 to 256 bytes of UTF-8 without control characters", ids[i]))
	}
	return ids, nil
}

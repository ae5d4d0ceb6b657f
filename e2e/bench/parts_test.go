package main

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAFailedPartDoesNotLoseTheOthers(t *testing.T) {
	broken := errors.New("no counts\nand a long log")
	r := &results{options: options{parts: []part{
		{"first", func(*stage, context.Context, options, *results) error { return broken }},
		{"second", func(_ *stage, _ context.Context, _ options, r *results) error {
			r.backlogs = []backlog{{10, measurement{PeakRSS: 4 << 20}}}
			return nil
		}},
	}}}

	err := new(stage).measure(t.Context(), r)

	require.ErrorIs(t, err, broken)
	text := r.markdown()
	require.Contains(t, text, "\n**The part `first` failed**, so its results are missing or incomplete: no counts\n\n## ")
	require.Contains(t, text, "| 10 | 0.0 | 4 | 1.00 |\n")
}

func TestOnlySelectsParts(t *testing.T) {
	o, err := parse([]string{"-only=viewers,dimensions", "-stores=900,30"})
	require.NoError(t, err)
	require.Len(t, o.parts, 2)
	require.Equal(t, []string{"dimensions", "viewers"}, []string{o.parts[0].name, o.parts[1].name})
	require.Equal(t, []int{30, 900}, o.stores)

	o, err = parse(nil)
	require.NoError(t, err)
	require.Len(t, o.parts, len(parts))

	_, err = parse([]string{"-only=viewer"})
	require.ErrorContains(t, err, `no part "viewer"`)
}

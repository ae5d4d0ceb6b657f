package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// part is a benchmark that needs no other.
type part struct {
	name    string // for the flag -only
	measure func(s *stage, ctx context.Context, o options, r *results) error
}

// parts are in the order in which they run. The first ones warm up the broker.
var parts = []part{
	{"throughput", (*stage).throughput},
	{"processors", (*stage).scaling},
	{"latency", (*stage).latencies},
	{"backlog", (*stage).backlogs},
	{"reread", (*stage).rereads},
	{"dimensions", (*stage).dimensions},
	{"viewers", (*stage).viewers},
	{"desk", (*stage).desks},
	{"day", (*stage).ordinaryDays},
	{"layouts", (*stage).layouts},
	{"recovery", (*stage).recoveries},
	{"starts", (*stage).starts},
	{"takeovers", (*stage).takeovers},
}

func partNames() string {
	names := make([]string, len(parts))
	for i, p := range parts {
		names[i] = p.name
	}
	return strings.Join(names, ",")
}

// chooseParts returns the parts with the given names, separated by commas, in the order of parts.
func chooseParts(list string) ([]part, error) {
	names := strings.Split(list, ",")
	for _, name := range names {
		if !slices.ContainsFunc(parts, func(p part) bool { return p.name == name }) {
			return nil, fmt.Errorf("reading flags: -only: no part %q: want some of %s", name, partNames())
		}
	}
	return slices.DeleteFunc(slices.Clone(parts), func(p part) bool { return !slices.Contains(names, p.name) }), nil
}

// step is how a part or the setup ended.
type step struct {
	name string
	err  error
}

// measure runs the chosen parts, also after one has failed, and returns the errors of all.
func (s *stage) measure(ctx context.Context, r *results) (failures error) {
	for _, p := range r.options.parts {
		began, err := time.Now(), ctx.Err()
		if err == nil {
			err = p.measure(s, ctx, r.options, r)
		}
		took := time.Since(began).Round(time.Second)
		r.steps = append(r.steps, step{p.name, err})
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("%s: %w", p.name, err))
			fmt.Printf("== %s failed after %s: %v\n", p.name, took, err)
			continue
		}
		fmt.Printf("== %s took %s\n", p.name, took)
	}
	return failures
}

func (r *results) writeSteps(b *strings.Builder) {
	for _, s := range r.steps {
		if s.err != nil {
			cause, _, _ := strings.Cut(s.err.Error(), "\n")
			fmt.Fprintf(b, "\n**The part `%s` failed**, so its results are missing or incomplete: %s\n", s.name, cause)
		}
	}
}

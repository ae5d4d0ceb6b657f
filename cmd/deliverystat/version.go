package main

import (
	"cmp"
	"context"
	_ "embed"
	"runtime"
	"runtime/debug"
	"slices"

	"deliverystat/codecs"
)

//go:generate go -C ../../.ci/licenses run . ../../cmd/deliverystat

// licenses has the license texts of all modules in the binary. Most must accompany it, and the image
// has no other file. A generator of our own collects them, because go-licenses needs the network.
//
//go:embed licenses.txt
var licenses string

type versionCommand struct {
	Licenses bool `help:"Print the licenses of all included modules instead."`
}

func (c *versionCommand) run(_ context.Context, p *process) error { //nolint:unparam // it implements command
	if c.Licenses {
		p.printf("%s", licenses)
		return nil
	}
	b := readBuild()
	p.printf("deliverystat %s (revision %s)\ngo %s\ngoka %s\nsarama %s\ntzdata %s\n",
		b.version, b.revision, b.goVersion, b.goka, b.sarama, codecs.ZoneDatabase)
	return nil
}

// build describes the binary. Missing values are "unknown".
type build struct{ version, revision, goVersion, goka, sarama string }

func readBuild() build {
	const unknown = "unknown"
	b := build{unknown, unknown, runtime.Version(), unknown, unknown}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return b
	}
	b.version = cmp.Or(info.Main.Version, unknown)
	module := func(path string) string {
		i := slices.IndexFunc(info.Deps, func(m *debug.Module) bool { return m.Path == path })
		if i < 0 {
			return unknown
		}
		return info.Deps[i].Version
	}
	b.goka, b.sarama = module("github.com/lovoo/goka"), module("github.com/IBM/sarama")
	modified := false
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			b.revision = s.Value
		case "vcs.modified":
			modified = s.Value == "true"
		}
	}
	if modified && b.revision != unknown {
		b.revision += " with changes"
	}
	return b
}

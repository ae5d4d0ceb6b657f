package main

import (
	"cmp"
	"context"
	_ "embed"
	"runtime"
	"runtime/debug"

	"deliverystat/cmd/internal/service"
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
		b.Version, b.Revision, b.GoVersion, b.goka, b.sarama, codecs.ZoneDatabase)
	return nil
}

// build describes the binary. Missing values are "unknown".
type build struct {
	service.Build
	goka, sarama string
}

func readBuild() build {
	known := map[string]string{} // the versions of modules by path, and the settings by key
	if info, ok := debug.ReadBuildInfo(); ok {
		known["main"] = info.Main.Version
		for _, m := range info.Deps {
			known[m.Path] = m.Version
		}
		for _, s := range info.Settings {
			known[s.Key] = s.Value
		}
	}
	if known["vcs.modified"] == "true" && known["vcs.revision"] != "" {
		known["vcs.revision"] += " with changes"
	}
	get := func(name string) string { return cmp.Or(known[name], "unknown") }
	return build{service.Build{Version: get("main"), Revision: get("vcs.revision"), GoVersion: runtime.Version()}, get("github.com/lovoo/goka"), get("github.com/IBM/sarama")}
}

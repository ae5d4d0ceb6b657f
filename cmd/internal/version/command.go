package version

import (
	"cmp"
	"context"
	_ "embed"
	"runtime"
	"runtime/debug"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/service"
	"deliverystat/codecs"
)

//go:generate go -C ../../../.ci/licenses run . ../../cmd/deliverystat ../../cmd/internal/version/licenses.txt

// licenses has the license texts of all modules in the binary. Most must accompany it, and the image
// has no other file. A generator of our own collects them, because go-licenses needs the network.
//
//go:embed licenses.txt
var licenses string

// Command is deliverystat version.
type Command struct {
	Licenses bool `help:"Print the licenses of all included modules instead."`
}

// Run implements command.Command.
func (c *Command) Run(_ context.Context, p *command.Process) error {
	if c.Licenses {
		p.Printf("%s", licenses)
		return nil
	}
	b := Read()
	p.Printf("deliverystat %s (revision %s)\ngo %s\ngoka %s\nsarama %s\ntzdata %s\n",
		b.Version, b.Revision, b.GoVersion, b.Goka, b.Sarama, codecs.ZoneDatabase)
	return nil
}

// Build describes the binary. Missing values are "unknown".
type Build struct {
	service.Build
	Goka, Sarama string // their versions
}

// Read returns what the linker has recorded about the binary.
func Read() Build {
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
	return Build{service.Build{Version: get("main"), Revision: get("vcs.revision"), GoVersion: runtime.Version()}, get("github.com/lovoo/goka"), get("github.com/IBM/sarama")}
}

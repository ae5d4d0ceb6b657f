package service

import (
	"cmp"
	"runtime"
	"runtime/debug"
)

// BuildInfo describes the binary. Missing values are "unknown".
type BuildInfo struct {
	Build
	Goka, Sarama string // their versions
}

// ReadBuildInfo returns what the linker has recorded about the binary.
func ReadBuildInfo() BuildInfo {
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
	return BuildInfo{Build{Version: get("main"), Revision: get("vcs.revision"), GoVersion: runtime.Version()}, get("github.com/lovoo/goka"), get("github.com/IBM/sarama")}
}

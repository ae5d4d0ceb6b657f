package main

import (
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

func cpuModel() string {
	b, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		return "unknown CPU"
	}
	for line := range strings.Lines(string(b)) {
		if name, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(name) == "model name" {
			return strings.TrimSpace(value)
		}
	}
	return "unknown CPU"
}

// load returns the one-minute load average.
func load() string {
	b, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}
	average, _, _ := strings.Cut(string(b), " ")
	return average
}

// javaVersion returns the version in `java -version`, as in
// `openjdk version "17.0.15" 2025-04-15`.
func javaVersion() string {
	_, rest, _ := strings.Cut(output("java", "-version"), `"`)
	version, _, _ := strings.Cut(rest, `"`)
	return version
}

func output(argv ...string) string {
	b, err := exec.Command(argv[0], argv[1:]...).CombinedOutput() //nolint:noctx // ends at once
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(b))
}

// revisionOf returns the commit from which a binary was built.
func revisionOf(binary string) string {
	known := map[string]string{"vcs.revision": "unknown"}
	if info, err := buildinfo.ReadFile(binary); err == nil {
		for _, s := range info.Settings {
			known[s.Key] = s.Value
		}
	}
	if known["vcs.modified"] == "true" {
		return fmt.Sprintf("%.8s with changes", known["vcs.revision"])
	}
	return fmt.Sprintf("%.8s", known["vcs.revision"])
}

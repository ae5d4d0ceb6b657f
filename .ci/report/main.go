// Command report condenses the output of go test -json, and lists what a run has skipped.
//
//	go test -json … | report record FILE   prints as go test does, and appends the results to FILE
//	report skipped FILE                    prints the tests that were skipped and passed nowhere else
//
// The latter fails unless each skip that says "CI has" goes on to name tests, all of which have passed.
// "TestA and TestB in api" also names their directory, which is required if several packages have such a test.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

func main() {
	err := errors.New("usage: report record|skipped FILE")
	switch {
	case len(os.Args) == 3 && os.Args[1] == "record":
		err = record(os.Stdin, os.Stdout, os.Args[2])
	case len(os.Args) == 3 && os.Args[1] == "skipped":
		err = skipped(os.Stdout, os.Args[2])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "report:", err)
		os.Exit(1)
	}
}

// event is a line of go test -json. Test is empty for a whole package.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// record prints the output of packages, and of tests that fail or never end. Each result is a
// line of path, with tabs between outcome, seconds, package, test and the reason of a skip.
func record(in io.Reader, out io.Writer, path string) error {
	results, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer results.Close()
	running := map[string][]string{} // output by package and test
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 64<<20)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil || e.Action == "" {
			fmt.Fprintln(out, lines.Text())
			continue
		}
		name := e.Package + "\t" + e.Test
		switch e.Action {
		case "output", "build-output":
			if e.Test != "" && !strings.HasPrefix(e.Output, "=== ") {
				running[name] = append(running[name], e.Output)
			} else if e.Test == "" && e.Output != "PASS\n" && !strings.HasSuffix(e.Output, "[no test files]\n") {
				fmt.Fprint(out, e.Output)
			}
		case "pass", "fail", "skip":
			reason := ""
			if e.Action == "skip" {
				reason = skipReason(running[name])
			} else if e.Action == "fail" {
				fmt.Fprint(out, strings.Join(running[name], ""))
			}
			delete(running, name)
			if _, err := fmt.Fprintf(results, "%s\t%.2f\t%s\t%s\n", e.Action, e.Elapsed, name, reason); err != nil {
				return err
			}
		}
	}
	// A panic or a timeout leaves tests without a result, and its stack traces are in their output.
	for _, name := range slices.Sorted(maps.Keys(running)) {
		fmt.Fprintf(out, "--- UNFINISHED: %s\n%s", name, strings.Join(running[name], ""))
	}
	return lines.Err()
}

var logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)

// skipReason returns the last message that a test has logged.
func skipReason(output []string) string {
	for _, line := range slices.Backward(output) {
		if match := logLine.FindStringSubmatch(line); match != nil {
			return match[1]
		}
	}
	return ""
}

var (
	testName  = regexp.MustCompile(`\bTest[A-Z][\w/-]*`)
	testNames = regexp.MustCompile(`(` + testName.String() + `(?: and ` + testName.String() + `)*)(?: in ([\w/]+))?`)
)

// holds reports whether claim names tests, and each name stands for one test, which has passed.
// passed is by package and name. The test that makes the claim is not its own substitute.
func holds(claim, claimant string, passed map[string]bool) bool {
	lists := testNames.FindAllStringSubmatch(claim, -1)
	for _, list := range lists {
		for _, want := range testName.FindAllString(list[1], -1) {
			var found []bool
			for name, ok := range passed {
				pkg, test, _ := strings.Cut(name, " ")
				if name != claimant && test == want && (list[2] == "" || strings.HasPrefix(pkg+"/", list[2]+"/")) {
					found = append(found, ok)
				}
			}
			if len(found) != 1 || !found[0] {
				return false
			}
		}
	}
	return lists != nil
}

func skipped(out io.Writer, path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	reasons, ran, passed := map[string]string{}, map[string]bool{}, map[string]bool{}
	for line := range strings.Lines(string(text)) {
		fields := strings.SplitN(strings.TrimSuffix(line, "\n"), "\t", 5)
		if len(fields) < 5 || fields[3] == "" {
			continue
		}
		name := strings.TrimPrefix(fields[2], "deliverystat/") + " " + fields[3]
		passed[name] = passed[name] || fields[0] == "pass"
		if fields[0] == "skip" {
			reasons[name] = fields[4]
		} else {
			ran[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(reasons)) {
		if !ran[name] {
			fmt.Fprintf(out, "%s: %s\n", name, reasons[name])
		}
		if _, claim, found := strings.Cut(reasons[name], "CI has "); found && !holds(claim, name, passed) {
			err = errors.Join(err, fmt.Errorf("%s is skipped for %q, which must name tests that have passed, with their package if the name is ambiguous", name, claim))
		}
	}
	return err
}

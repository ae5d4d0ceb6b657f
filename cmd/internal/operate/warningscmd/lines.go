package warningscmd

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"deliverystat/cmd/internal/base/command"
	"deliverystat/cmd/internal/base/deployment"
	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/internal/health/warnings"
)

// incidentLines returns one line for each warning about some of the incidents of facts.
func incidentLines(facts *warnings.Facts, incidents []codecs.Incident, state *desk.State) []string {
	grouped := map[*desk.Acknowledgment][]codecs.Incident{}
	for _, in := range incidents {
		a := state.Acknowledgment(&in)
		grouped[a] = append(grouped[a], in)
	}
	var lines []string
	for a, group := range grouped {
		status := "active"
		if a != nil {
			status = fmt.Sprintf("acknowledged by %s at %s", codecs.Printable(a.By), a.At.Format(time.RFC3339))
			if a.Note != "" {
				status += fmt.Sprintf(", %q", a.Note)
			}
		}
		recorded := warnings.Recorded(facts, func(in *codecs.Incident) bool { return slices.Contains(group, *in) })
		for _, warning := range warnings.WithoutRepeats(recorded) {
			lines = append(lines, fmt.Sprintf("warning %s (%s): %s", warning.Type, status, codecs.Printable(warning.Detail)))
		}
	}
	slices.Sort(lines)
	return lines
}

// stateLines returns the warnings that end with their cause, and why the counts or the notifications stand still.
// notifying means that the deployment has the topics of the notifications.
func stateLines(state *deployment.State, input string, notifying bool) (lines []string) {
	facts := state.Facts
	for _, w := range state.Warnings() {
		if !slices.Contains(warnings.IncidentTypes(), w.Type) {
			lines = append(lines, deployment.WarningLine(&w))
		}
	}
	for _, in := range warnings.Interrupted(facts) {
		lines = append(lines, "interrupted: topic "+cmp.Or(in.Source, input)+" has had no event since "+in.EventTime.Format(time.RFC3339)+": check its producer")
	}
	if !notifying {
		return lines
	}
	for _, pause := range deployment.Pauses(facts, input) {
		lines = append(lines, "pause "+string(pause.Cause)+": "+pause.String())
	}
	for _, doubt := range warnings.Muting(facts) {
		lines = append(lines, deployment.DoubtLine(&doubt))
	}
	return lines
}

func printLines(p *command.Process, lines []string) {
	for _, line := range lines {
		p.Printf("%s\n", line)
	}
}

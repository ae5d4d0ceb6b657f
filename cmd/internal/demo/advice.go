package demo

import (
	"regexp"
	"strings"
)

var (
	// deploymentStep matches a command or a restart, which only a deployment outlasts.
	deploymentStep = regexp.MustCompile(`deliverystat [a-z]|restart`)
	clauseEnd      = regexp.MustCompile(`[;.] `)
)

// withoutCommands removes the steps that need a deployment from the detail of a warning, which has the form
// "finding: advice". The advice before the first such step stays, because it usually says how to correct the profile.
func withoutCommands(detail string) string {
	finding, advice, _ := strings.Cut(detail, ": ")
	step := deploymentStep.FindStringIndex(advice)
	if step == nil {
		return detail
	}
	before := advice[:step[0]]
	if correction, ok := strings.CutSuffix(before, ", "); ok {
		return finding + ": " + correction
	}
	ends := clauseEnd.FindAllStringIndex(before, -1)
	if ends == nil {
		return finding
	}
	return finding + ": " + before[:ends[len(ends)-1][0]]
}

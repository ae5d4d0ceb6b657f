package command

import (
	"deliverystat/health/warnings"
	"deliverystat/internal/plaintext"
	"deliverystat/internal/terminal"
	"deliverystat/model"
)

// WarningMessage returns a warning as a message, after a label. Its page has the fix of each warning.
func WarningMessage(label string, w *model.Warning) terminal.Message {
	m := terminal.Message{Text: label + plaintext.Printable(w.Detail), Page: "docs/reference/warnings.md#types"}
	if w.Finding != "" {
		m.Finding = label + plaintext.Printable(w.Finding)
	}
	return m
}

// DoubtMessage says which notifications are not safe and why. A gap has that effect also without a warning.
func DoubtMessage(doubt *model.Warning) terminal.Message {
	label := "doubt: "
	if doubt.Type == warnings.SourceGap || doubt.Type == warnings.SourceSilent {
		label = "gap: "
	}
	m := WarningMessage(label, doubt)
	m.Page = DoubtsPage
	return m
}

// DoubtsPage is the page of the manual that says how each doubt about notifications ends.
const DoubtsPage = "docs/reference/notifications.md#when-a-doubt-ends"

// PrintWarnings prints each warning with its type, after a label such as "note: ".
func (p *Process) PrintWarnings(label string, all []model.Warning) {
	PrintWarnings(p.Out(), label, all)
}

// PrintWarnings is [Process.PrintWarnings] for any printer.
func PrintWarnings(out *terminal.Printer, label string, all []model.Warning) {
	for i := range all {
		out.Message(label, WarningMessage("warning "+all[i].Type+": ", &all[i]))
	}
}

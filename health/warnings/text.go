package warnings

import (
	"maps"
	"os"
	"strconv"

	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

// Described returns w with the text of its cause as the detail. values has those of the text that w itself lacks.
func Described(w model.Warning, values map[string]string) model.Warning {
	all := valuesOf(&w)
	maps.Copy(all, values)
	cause := Describing(&w)
	return withText(w, cause.Finding, cause.Advice, all)
}

// withText sets the detail and the finding of w from texts like those of a [Cause].
func withText(w model.Warning, finding, advice string, values map[string]string) model.Warning {
	value := func(name string) string { return values[name] }
	w.Finding, w.Detail = os.Expand(finding, value), os.Expand(detailOf(finding, advice), value)
	return w
}

func detailOf(finding, advice string) string {
	if advice == "" {
		return finding
	}
	return finding + ": " + advice
}

// restartFor returns the step that applies a changed mapping of a source, or of the input if source is empty.
func restartFor(source string) string {
	if source == "" {
		return "restart with --accept-new-meaning"
	}
	return "restart"
}

// valuesOf returns the values that any text about w may use.
func valuesOf(w *model.Warning) map[string]string {
	all := map[string]string{"type": w.Type, "reason": w.Reason, "count": strconv.FormatInt(w.Count, 10), "topic": "the input", "reread": "deliverystat reread"}
	if all["acknowledge"] = "deliverystat warnings acknowledge " + w.Type; w.Source != "" {
		all["topic"], all["reread"], all["acknowledge"] = "source "+w.Source, all["reread"]+" "+w.Source, all["acknowledge"]+" "+w.Source
	}
	all["restart"] = restartFor(w.Source)
	if NeedsRereadFirst(w) {
		all["reread_first"] = "even if there were none, run deliverystat reread, because its earlier corrections may be lost too; "
	}
	if all["records"] = all["count"] + " records of " + all["topic"]; w.Count == 1 {
		all["records"] = "1 record of " + all["topic"]
	}
	all["afterwards"] = ", then deliverystat warnings acknowledge " + w.Type
	return all
}

// Line returns a warning as one printable line.
func Line(w *model.Warning) string {
	return "warning " + w.Type + ": " + plaintext.Printable(w.Detail)
}

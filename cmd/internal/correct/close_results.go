package correct

import "deliverystat/internal/terminal"

// The results for one delivery.
const (
	changed     = "changed"
	wouldChange = "would_change"
	unneeded    = "already" // it had the result before
	notChanged  = "not_changed"
	notFound    = "not_found"
)

type result struct {
	ID     string `json:"delivery_id"`
	Result string `json:"result"`
	Detail string `json:"detail"`
}

// results prints what has happened to each delivery. The list is never cut, because a second run would say something else.
type results struct {
	out    *terminal.Printer
	asJSON bool

	all             []result
	printed, failed int
}

func (r *results) add(id, kind, detail string) {
	r.all = append(r.all, result{id, kind, detail})
	if kind == notChanged || kind == notFound {
		r.failed++
	}
}

// flush prints the results so far, unless the output is JSON.
func (r *results) flush() {
	for ; !r.asJSON && r.printed < len(r.all); r.printed++ {
		r.out.Line("%s: %s", r.all[r.printed].ID, r.all[r.printed].Detail)
	}
}

// finish prints what is not printed yet.
func (r *results) finish() {
	r.flush()
	if r.asJSON {
		r.out.JSON(map[string]any{"ok": r.failed == 0, "deliveries": append([]result{}, r.all...)})
	}
}

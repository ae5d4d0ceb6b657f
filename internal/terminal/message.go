package terminal

// Message is a finding with its advice. A terminal shows the finding, one command, and the page that has the rest.
type Message struct {
	Text    string // the finding and all advice
	Finding string // "" if Text is short enough
	Command string // the first step, if there is one
	Page    string // of the manual; required with a Finding
}

// MarshalText returns the whole text, which is how JSON has a message.
func (m Message) MarshalText() ([]byte, error) { return []byte(m.Text), nil }

// Message prints a message after a label such as "problem: ".
func (p *Printer) Message(label string, m Message) {
	if !p.Cuts() || m.Finding == "" || m.Finding == m.Text {
		p.Line("%s%s", label, m.Text)
		p.Run(m.Command)
		return
	}
	p.Line("%s%s", label, m.Finding)
	p.Run(m.Command)
	p.See(m.Page + ", or add --all")
}

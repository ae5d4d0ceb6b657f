package proposal

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"deliverystat/model"
)

// meaningQuestion returns the question about the meaning of a status, or "". endDoubt asks whether the status ends a
// delivery, and may be "". doubtsSuccess says that the status counts as successful without proof.
func meaningQuestion(sent, endDoubt string, doubtsSuccess bool) string {
	switch {
	case !doubtsSuccess:
		return endDoubt
	case endDoubt == "":
		return successQuestion(sent)
	}
	return endDoubt + " " + unwantedAdvice
}

// askMeaning writes all doubts about the meaning of a status as one question.
func (w *writer) askMeaning(one *status, doubtsSuccess bool) {
	question := meaningQuestion(one.sent, one.doubt, doubtsSuccess)
	if !w.mayBePing(one) {
		if question != "" {
			w.ask("%s", question)
		}
		return
	}
	evidence := one.occurrences()
	if one.afterSuccess > 0 {
		evidence += fmt.Sprintf(" It follows %d closings, and replaces them.", one.afterSuccess)
	}
	advice := "ignore it under event with " + w.exceptWith(w.roles.status.field, one.sent)
	if question == "" {
		w.ask("%s Is it a step of a delivery? If not, %s", evidence, advice)
	} else {
		w.ask("%s %s If it is no step of a delivery, %s", question, evidence, advice)
	}
}

// askReturns asks about the statuses whose names mention a return, but that are no returns by default. A parcel that is
// RETURNED_TO_DEPOT may get a second attempt, and can still become overdue.
func (w *writer) askReturns(l *model.Lifecycle) {
	var returns, doubtful []string
	for _, s := range l.Defined() {
		if s.Return {
			returns = append(returns, s.Name)
		} else if strings.Contains(s.Name, "RETURN") && !s.Successful {
			doubtful = append(doubtful, s.Name)
		}
	}
	if len(doubtful) > 0 && !w.sample.given.top.sets("returns") {
		w.ask("Is a delivery in %s on its way back to the sender, or back there? Then it is never overdue, and keeps an earlier arrival. "+
			"If so, add returns: [%s] at the top level.", strings.Join(doubtful, " or "), strings.Join(slices.Concat(returns, doubtful), ", "))
	}
}

// mayBePing reports whether a counted status is named like noise, or has an unknown name and behaves like a ping. Noise
// gets here only if the given profile does not ignore it, which is an answer if that profile lists the status.
func (w *writer) mayBePing(one *status) bool {
	if l := w.sample.given.statuses; l != nil && one.isNoise() {
		return resolve(l, one.sent) == ""
	}
	return one.isNamedLikeNoise() || !one.stage.known() && (one.wanders || 2*one.afterSuccess > one.reached)
}

// repeatOpenQuestions repeats the unanswered questions of the given profile about those values of a status that the
// sample lacks.
func (w *writer) repeatOpenQuestions(one *keptStatus) {
	g := &w.sample.given
	done := g.paths("except")
	for _, v := range one.values {
		done = append(done, v.sent)
	}
	for _, line := range g.lines {
		match := meaningLine.FindStringSubmatch(line)
		if match == nil {
			continue
		}
		sent := match[1] + match[2]
		if resolve(g.statuses, sent) != one.Name || slices.Contains(done, sent) {
			continue
		}
		done = append(done, sent)
		question := meaningQuestion(sent, g.openEndDoubt(sent, one.Terminal), one.Terminal && one.Successful && g.doubtsSuccess(sent))
		if question != "" {
			w.ask("%s", question)
		}
	}
}

// openEndDoubt returns the question of the given profile whether a status ends a delivery, if the user has not changed
// the status since. Otherwise it returns "".
func (g *Given) openEndDoubt(sent string, terminal bool) string {
	for _, line := range g.lines {
		_, rest, _ := strings.Cut(line, endQuestion(sent))
		if evidence, _, isOpen := strings.Cut(rest, endAdvice(terminal)); isOpen {
			return endQuestion(sent) + evidence + endAdvice(terminal)
		}
	}
	return ""
}

// doubtsSuccess reports whether the given profile asks if a status is a success.
func (g *Given) doubtsSuccess(sent string) bool {
	return g.hasLine(successQuestion(sent)) || g.hasLine(endQuestion(sent), unwantedAdvice)
}

// isGuess reports whether an earlier proposal has decided without a question whether a status ends a delivery, and the
// user has left that decision. The user has changed it if the numbers beside the status suggest the other decision, and
// has written the entry if only other entries have numbers.
func (g *Given) isGuess(one *keptStatus, sent string) bool {
	if !g.proposed || g.hasLine(endQuestion(sent)) {
		return false
	}
	hasEvidence := false
	for _, line := range g.lines {
		match := evidenceLine.FindStringSubmatch(line)
		hasEvidence = hasEvidence || match != nil
		if match == nil || match[1] != one.Name && match[2] != sent {
			continue
		}
		reached, _ := strconv.Atoi(match[3]) // the pattern allows only digits
		moved, _ := strconv.Atoi(match[4])
		suggestsGiven := reached == 0 || hardlyMove(moved, reached) == one.Terminal
		return suggestsGiven && !strings.Contains(line, asGiven)
	}
	return !hasEvidence || !g.top.sets("lifecycle")
}

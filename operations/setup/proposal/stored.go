package proposal

import (
	"fmt"
	"regexp"
)

// The texts in this file are a stored format. Users keep their proposals, and the next proposal reads these comments
// to tell an answer from an open question. A reworded text would lose the answers or the questions in those files.
// stored_test.go has the released wording.

const (
	// A proposal is recognized by its name, or by these beginnings of its comments.
	defaultName     = "proposed"
	proposalHeading = "# Proposed for "
	doubtHeading    = "# The delivery ID or the status is in doubt"

	// dividedQuestion is followed by rerun, which ends each question whose answer changes other decisions.
	dividedQuestion = "One %s can have several values of %s, each with its own steps. Is each a delivery? If not, set delivery_id: %[1]s."
	rerun           = "Then run profile propose again, with --profile and this file."

	// These comments identify a filter that a proposal has written. Each comment of a filter for kinds has kindWords.
	withoutIDQuestion = "Is it right to ignore the records without a delivery ID? If not, remove this filter, and list their path in delivery_id."
	kindWords         = "the kind"
	kindQuestion      = "Do the records of " + kindWords + " %.60q change a status?"
	idleKindsEvidence = "do not change the status of a delivery in the sample."

	// statusEvidence ends the line of a status. asGiven precedes it if the sample contradicts the given profile.
	statusEvidence = "%d reached, %d moved on, %d still here"
	asGiven        = "as given; the sample suggests otherwise:"

	// unwantedAdvice follows the question about an end whose success is in doubt too.
	unwantedAdvice = "If it is an end that the customer did not want, set successful: false."
)

func endQuestion(sent string) string { return "Does " + sent + " end a delivery?" }

func endAdvice(terminal bool) string {
	if terminal {
		return "If not, remove terminal and successful from it."
	}
	return "If so, add terminal: true, and successful: true for a wanted outcome."
}

func successQuestion(sent string) string {
	return fmt.Sprintf("Is %s an outcome that the customer wanted? If not, set successful: false.", sent)
}

var (
	// dividedLine matches dividedQuestion. Its groups are the whole question, and the offered path.
	dividedLine = regexp.MustCompile(`^ *# \? (One .* set delivery_id: (.+?)\. Then .*)`)
	// meaningLine matches successQuestion and endQuestion. Its groups are the sent status of either question.
	meaningLine = regexp.MustCompile(`# \? (?:Is (.+?) an outcome that the customer wanted|Does (.+?) end a delivery)\?`)
	// evidenceLine matches statusEvidence. Its groups are the name of an entry of lifecycle or else the sent status,
	// and the numbers of deliveries that have reached the status and have moved on.
	evidenceLine = regexp.MustCompile(`^\s*(?:-[\s{]*name:\s*"?([^\s,}"]+).*#|# (.+?):).* (\d+) reached, (\d+) moved on, \d+ still here`)
)

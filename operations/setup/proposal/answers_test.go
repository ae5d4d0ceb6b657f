package proposal_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/operations/setup/proposal"
)

// company is what a user knows about the events, and needs for the answers.
type company struct {
	ends, successes []string // terminal statuses
	waits           []string // statuses in which a parcel waits for its customer
	returns         []string
	noSteps         []string // topics
	fields          []string // that have the role which a question suggests
}

// answer is how a user edits a profile for a question that matches a pattern. m has the groups of the pattern.
type answer struct {
	question string
	edit     func(c *company, profile string, m []string) string
}

func withMarks(profile, status, marks string) string {
	return regexp.MustCompile(`\{name: `+status+`\b[^}]*\}`).ReplaceAllString(profile, "{name: "+status+marks+"}")
}

func withEventKey(profile, entry string) string {
	key, _, _ := strings.Cut(entry, ":")
	profile = regexp.MustCompile(`(?m)^  `+key+`:.*\n`).ReplaceAllString(profile, "")
	return strings.Replace(profile, "\nevent:\n", "\nevent:\n  "+entry+"\n", 1)
}

func withTopLevelKey(profile, entry string) string {
	key, _, _ := strings.Cut(entry, ":")
	return regexp.MustCompile(`(?m)^`+key+`:.*\n`).ReplaceAllString(profile, "") + entry + "\n"
}

func (c *company) describe(profile, sent string) string {
	status := strings.ToUpper(sent)
	switch {
	case slices.Contains(c.successes, status):
		return withMarks(profile, status, ", terminal: true, successful: true")
	case slices.Contains(c.ends, status):
		return withMarks(profile, status, ", terminal: true, successful: false")
	case slices.Contains(c.waits, status):
		return withMarks(profile, status, ", successful: true")
	}
	return withMarks(profile, status, "")
}

// describeWait marks only those statuses that the question has named.
func (c *company) describeWait(profile, named string) string {
	for _, status := range regexp.MustCompile(`[A-Z][A-Z_]+`).FindAllString(named, -1) {
		profile = c.describe(profile, status)
	}
	if len(c.returns) > 0 {
		profile = withTopLevelKey(profile, "returns: ["+strings.Join(c.returns, ", ")+"]")
	}
	return profile
}

func answers() []answer {
	leave := func(_ *company, profile string, _ []string) string { return profile }
	describe := func(c *company, profile string, m []string) string { return c.describe(profile, m[1]) }
	describeWait := func(c *company, profile string, m []string) string { return c.describeWait(profile, m[1]) }
	setIfItsRole := func(c *company, profile string, m []string) string {
		if !slices.Contains(c.fields, m[2]) {
			return profile
		}
		return withEventKey(profile, m[1]+": "+m[2])
	}
	return []answer{
		{`^Does (\w+) end a delivery\?`, describe},
		{`^Is (\w+) an outcome that the customer wanted\?`, describe},
		{`^(\w+) is successful, but only follows a return`, describe},
		{`waits for its customer: (.*)\. But list`, describeWait},
		{`undid the arrival: (.*)\. If a parcel`, describeWait},
		{`number the events of a delivery\? If so, add (sequence): (\w+)`, setIfItsRole},
		{`^Should (occurred_at) be (\w+), such as`, setIfItsRole},
		{`If so, add (promised_by): (\w+)$`, setIfItsRole},
		{`^The records of topic (\S+) have no status.* add (except: \{.*\})`, func(c *company, profile string, m []string) string {
			if !slices.Contains(c.noSteps, m[1]) {
				return profile
			}
			return withEventKey(profile, m[2])
		}},
		{`an outcome that has only its day .* set (protect: \{.*\})`, func(_ *company, profile string, m []string) string {
			return withTopLevelKey(profile, m[1])
		}},
		// These propose what is true of all companies here.
		{`If the outcome was taken back, remove protect`, leave},
		{`^Is \w+ the time by which the customer was promised the delivery\? If not`, leave},
		{`^Is \w+ the time at which a delivery became \w+(, and in the right time zone)?\? If not`, leave},
		{`In which zone do their days begin\?`, leave},
		{`Is it a step of a delivery\? If not`, leave},
		{`is not named like the ID of a delivery|^No field clearly holds|^Is \w+ the time (at which|of) `, leave},
		{`^No record of topic \S+ is counted|do not have the status of their last record`, leave},
	}
}

// answerAll answers each question truthfully, and proposes again until the answers change nothing. It returns the last proposal.
func (c *company) answerAll(t *testing.T, records []samples.Record) *proposal.Proposal {
	t.Helper()
	p := proposeForTopics(t, records, nil)
	for range 5 {
		profile := p.YAML
		for _, question := range p.Questions {
			i := slices.IndexFunc(answers(), func(a answer) bool { return regexp.MustCompile(a.question).MatchString(question) })
			require.GreaterOrEqual(t, i, 0, "no answer to %q in\n%s", question, p.YAML)
			profile = answers()[i].edit(c, profile, regexp.MustCompile(answers()[i].question).FindStringSubmatch(question))
		}
		next := proposeForTopics(t, records, givenProfile(t, profile))
		if !p.InDoubt && slices.Equal(next.Profile.Describe(), p.Profile.Describe()) {
			return next
		}
		p = next
	}
	require.Fail(t, "the questions do not end", p.YAML)
	return nil
}

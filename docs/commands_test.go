package docs_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/guide"
	"deliverystat/internal/testtier"
)

var (
	// continuesFirstDay matches the pages whose readers have the token and the prefix of First day.
	continuesFirstDay = regexp.MustCompile(`^(docs/start/first-day|docs/how-to/|docs/troubleshooting/|deploy/runbooks/|deploy/README|deploy/disasters|deploy/remove)`)
	shellBlock        = regexp.MustCompile("(?ms)^ *```(?:sh|console)\n(.*?)^ *```")
	replicaURL        = regexp.MustCompile(`http://[^/]+:80[89][01]`)
)

// guideCommands returns the commands that match a pattern, each with one of the pages that print it.
func guideCommands(t *testing.T, pattern string) map[string]string {
	t.Helper()
	found, matches := map[string]string{}, regexp.MustCompile(pattern).MatchString
	for path, page := range files(t, ".md") {
		if !continuesFirstDay.MatchString(path) {
			continue
		}
		for _, block := range shellBlock.FindAllStringSubmatch(page, -1) {
			for _, command := range commandsOf(block[1]) {
				if matches(command) {
					found[command] = path
				}
			}
		}
	}
	require.NotEmpty(t, found, pattern)
	return found
}

// commandsOf returns the commands of a script or a session, each in one line.
func commandsOf(block string) (commands []string) {
	block = strings.ReplaceAll(block, "\\\n", "")
	for _, step := range guide.Session(block) {
		commands = append(commands, step.Command)
	}
	if commands == nil {
		return strings.Split(block, "\n")
	}
	return commands
}

func TestRequestsToTheAPISendTheToken(t *testing.T) {
	for command, page := range guideCommands(t, `\bcurl .*/v1/`) {
		require.Contains(t, command, `-H "Authorization: Bearer $TOKEN"`, page)
	}
}

// jq prints null for a member that an error response lacks, and version 1.6 succeeds without any input.
func TestFailedRequestsFailVisibly(t *testing.T) {
	testtier.Slow(t)
	replicas := map[string]http.HandlerFunc{ // by the message of curl
		"error: 503": func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = io.WriteString(w, `{"type":"recovering","status":503}`)
		},
		"Empty reply": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	}
	variables := example(t, "start/first-day.md", "variables")
	for message, replica := range replicas {
		server := httptest.NewServer(replica)
		t.Cleanup(server.Close)
		for command, page := range guideCommands(t, `\bcurl `) {
			require.Contains(t, command, "curl -sS --fail-with-body ", page)
			require.Regexp(t, replicaURL, command, page)
			run := exec.CommandContext(t.Context(), "bash", "-c", variables+"\n"+replicaURL.ReplaceAllString(command, server.URL))
			run.Env = []string{"PATH=" + os.Getenv("PATH")}
			output, err := run.CombinedOutput()
			require.ErrorAs(t, err, new(*exec.ExitError), "%s: %s\n%s", page, command, output)
			require.Contains(t, string(output), message, "%s: %s", page, command)
		}
	}
}

// documentedTopics returns the names in the table of topics.
func documentedTopics(t *testing.T) (topics []string) {
	t.Helper()
	table, _, _ := strings.Cut(files(t, "topics.md")["docs/reference/topics.md"], "\n## ")
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z]+-[a-z-]+)`").FindAllStringSubmatch(table, -1) {
		topics = append(topics, row[1])
	}
	require.Contains(t, topics, "delivery-events")
	return topics
}

// A topic without the prefix may belong to another team. ${PREFIX?} stops the command if the variable is not set.
func TestCommandsNameTopicsWithTheirPrefix(t *testing.T) {
	anyTopic := strings.Join(documentedTopics(t), "|") + "|latest-delivery|count-per-status" // and the consumer groups
	prefixed := regexp.MustCompile(`(\$\{PREFIX\?\}|acme-|v2-)(` + anyTopic + `|\(.*\))`)
	for command, page := range guideCommands(t, anyTopic) {
		require.NotRegexp(t, anyTopic, prefixed.ReplaceAllString(command, ""), "%s: %s", page, command)
	}
}

// The guide to a removal names every topic of the reference, and no other.
func TestARemovalDeletesEveryTopic(t *testing.T) {
	pattern := regexp.MustCompile(`\((.*)\)`).FindStringSubmatch(example(t, "../deploy/remove.md", "topics"))
	require.NotNil(t, pattern)
	require.ElementsMatch(t, documentedTopics(t), strings.Split(pattern[1], "|"))
}

// A command uses only variables that First day sets, or that the legend of the runbooks explains.
func TestCommandsUseKnownVariables(t *testing.T) {
	pages, firstDay := files(t, ".md"), example(t, "start/first-day.md", "variables")
	for command, page := range guideCommands(t, `\$\{?[A-Z]`) {
		for _, variable := range regexp.MustCompile(`\$\{?([A-Z][A-Z_]+)`).FindAllStringSubmatch(command, -1) {
			inLegend := strings.HasPrefix(page, "deploy/runbooks/") && strings.Contains(pages["deploy/runbooks/README.md"], "`$"+variable[1]+"`")
			require.True(t, inLegend || strings.Contains(firstDay, " "+variable[1]+"="), "%s: %s is not set in %s", page, variable[1], command)
		}
	}
}

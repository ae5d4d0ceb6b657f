package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/cmd/clitest"
	"deliverystat/e2e/guide"
	"deliverystat/kafka/kafkatest"
)

// reader follows one page of the manual in a shell of its own, in which deliverystat is the test
// binary, the brokers are in memory, and the page's ports are free ones. With -update, it pastes
// a command's output into the page if that differs.
type reader struct {
	t         *testing.T
	page      string
	dir       string
	broker    string
	addresses map[string]string // by the port that the pages name
	replicas  map[string]func() // stops a replica, by its instance ID
	followed  map[string]bool   // names of examples
	token     string            // of the API
	exitCode  int               // of the previous command
}

func newReader(t *testing.T, page string) *reader {
	t.Helper()
	for _, program := range []string{"bash", "curl", "jq"} {
		_, err := exec.LookPath(program)
		require.NoError(t, err, "the guides need %s", program)
	}
	cluster := kafkatest.Start(t, kfake.NumBrokers(3)) // so that no command warns of unsafe topics
	r := &reader{
		t: t, page: filepath.Join("..", "..", "docs", page), dir: t.TempDir(), broker: cluster.ListenAddrs()[0],
		addresses: map[string]string{}, replicas: map[string]func(){}, followed: map[string]bool{},
	}
	for _, port := range []string{"8080", "8081", "8090", "8091"} {
		r.addresses[port] = clitest.FreeAddress(t)
	}
	self, err := os.Executable()
	require.NoError(t, err)
	require.NoError(t, os.Symlink(self, filepath.Join(r.dir, "deliverystat")))
	r.write("variables", fmt.Sprintf("export PATH=%q %s=1 DELIVERYSTAT_HTTP_ADDRESS=%s DELIVERYSTAT_ADMIN_ADDRESS=%s\n",
		r.dir+":"+os.Getenv("PATH"), asProgram, r.addresses["8080"], r.addresses["8081"]))
	t.Cleanup(func() {
		for _, stop := range r.replicas {
			stop()
		}
	})
	return r
}

func (r *reader) write(name, content string) {
	clitest.WriteFile(r.t, filepath.Join(r.dir, name), content)
}

// namedFile matches an example whose first line is the name of the file that it shows.
var namedFile = regexp.MustCompile(`\A# (\S+\.\w+)\n`)

// follow does what the examples with those names show: it saves a file, types the commands of a
// session and compares their output, or runs a script.
func (r *reader) follow(names ...string) {
	r.t.Helper()
	for _, name := range names {
		blocks, err := guide.Examples(r.page, name)
		require.NoError(r.t, err)
		r.followed[name] = true
		for _, block := range blocks {
			switch file, session := namedFile.FindStringSubmatch(block), guide.Session(block); {
			case file != nil:
				r.write(file[1], block)
			case session != nil:
				r.typeSession(name, block, session)
			default:
				r.do(block)
			}
		}
	}
}

// finish requires that every example of the page was followed, except for those that other tests run.
func (r *reader) finish(elsewhere ...string) {
	r.t.Helper()
	names, err := guide.ExampleNames(r.page)
	require.NoError(r.t, err)
	var left []string
	for _, name := range names {
		if !r.followed[name] {
			left = append(left, name)
		}
	}
	require.ElementsMatch(r.t, elsewhere, left, "examples that were not followed")
}

// typeSession runs commands. One may fail only if the page shows its exit code.
func (r *reader) typeSession(name, block string, session []guide.Step) {
	r.t.Helper()
	var pasted strings.Builder
	for i, step := range session {
		showsExitCode := i+1 < len(session) && session[i+1].Command == "echo $?"
		var got string
		attempt := func() (string, bool) {
			got = r.run(step.Command, showsExitCode)
			return got, guide.Shows(maskVolatile(step.Output), maskVolatile(got))
		}
		// A replica learns of a command's effects a moment later, so a query is repeated.
		if !*clitest.Update && isQuery(step.Command) {
			clitest.Eventually(r.t, step.Command+" prints\n"+step.Output, attempt)
		} else if _, ok := attempt(); !ok {
			require.True(r.t, *clitest.Update, "%s\nprints\n%s\nbut the page has\n%s", step.Command, got, step.Output)
			step.Output = got
		}
		require.True(r.t, r.exitCode == 0 || showsExitCode, "%s exits with code %d\n%s", step.Command, r.exitCode, got)
		pasted.WriteString("$ " + step.Command + "\n" + step.Output)
	}
	if *clitest.Update && pasted.String() != block {
		page, err := os.ReadFile(r.page)
		require.NoError(r.t, err)
		marker := "<!-- example: " + name + " -->\n```console\n"
		clitest.WriteFile(r.t, r.page, strings.Replace(string(page), marker+block, marker+pasted.String(), 1))
	}
}

func isQuery(command string) bool {
	return command == "deliverystat status" || strings.HasPrefix(command, "curl ") && !strings.Contains(command, " -X ")
}

// volatile matches what differs between runs: times, positions in topics, and measured sizes.
var volatile = regexp.MustCompile(`(?m)\d{4}-\d\d-\d\d[T ][\d:.]+|position [\d:,]+|^\d+ {2,}|^ *\d+( MiB|[KM])\b`)

func maskVolatile(output string) string { return volatile.ReplaceAllString(output, "VOLATILE") }

// do runs a command that has to succeed, and returns its output.
func (r *reader) do(command string) string {
	r.t.Helper()
	output := r.run(command, false)
	require.Zero(r.t, r.exitCode, "%s\n%s", command, output)
	return output
}

// run returns the output of a command, whose exported variables last. A serve that is not expected
// to exit keeps running, in place of the replica with its instance ID.
func (r *reader) run(command string, exits bool) string {
	r.t.Helper()
	if strings.HasPrefix(command, "deliverystat serve ") && !exits {
		r.serve(command)
		return ""
	}
	shell := r.shell(fmt.Sprintf("trap 'export -p > variables' EXIT\nset -u -o pipefail\n(exit %d)\n%s", r.exitCode, command))
	output, err := shell.CombinedOutput()
	if !errors.As(err, new(*exec.ExitError)) {
		require.NoError(r.t, err)
	}
	r.exitCode = shell.ProcessState.ExitCode()
	return string(output)
}

var pageAddress = regexp.MustCompile(`(?:127\.0\.0\.1)?:(80[89][01])\b`)

func (r *reader) shell(script string) *exec.Cmd {
	script = pageAddress.ReplaceAllStringFunc(script, func(address string) string { return r.addresses[address[len(address)-4:]] })
	shell := exec.CommandContext(r.t.Context(), "bash", "-c", ". ./variables\n"+script)
	shell.Dir, shell.Env = r.dir, []string{"TZ=UTC"}
	return shell
}

// serve starts or restarts a replica, and waits until it has counted what is in Kafka.
func (r *reader) serve(command string) {
	r.t.Helper()
	id := regexp.MustCompile(`--instance-id[= ](\S+)`).FindStringSubmatch(command)
	require.NotNil(r.t, id, command)
	r.stop(id[1])
	var log clitest.Buffer
	replica := r.shell("exec " + command)
	replica.Stdout, replica.Stderr = &log, &log
	require.NoError(r.t, replica.Start())
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		_ = replica.Wait() // The test's context kills it in the end.
	}()
	r.replicas[id[1]] = func() {
		_ = replica.Process.Signal(syscall.SIGTERM) // It may have exited.
		<-exited
	}
	port, adminPort := "8080", "8081"
	if strings.Contains(command, "--http-address=:8090") {
		port, adminPort = "8090", "8091"
	}
	clitest.Eventually(r.t, command+" is ready", func() (string, bool) {
		select {
		case <-exited:
			r.t.Fatalf("%s exited:\n%s", command, log.String())
		default:
		}
		code, body := r.get(adminPort, "/readyz")
		return body + log.String(), code == http.StatusOK
	})
	r.current(port, "")
	r.exitCode = 0
}

func (r *reader) stop(id string) {
	if stop := r.replicas[id]; stop != nil {
		stop()
		delete(r.replicas, id)
	}
}

func (r *reader) get(port, path string) (code int, body string) {
	r.t.Helper()
	request, err := http.NewRequestWithContext(r.t.Context(), http.MethodGet, "http://"+r.addresses[port]+path, nil)
	require.NoError(r.t, err)
	request.Header.Set("Authorization", "Bearer "+r.token)
	return clitest.Respond(r.t, request)
}

// current returns a response of /v1/counts that reflects all that was in Kafka at the call.
func (r *reader) current(port, query string) (counts gjson.Result) {
	r.t.Helper()
	called := time.Now()
	clitest.Eventually(r.t, "current counts", func() (string, bool) {
		elapsed := time.Since(called)
		_, body := r.get(port, "/v1/counts?"+query)
		counts = gjson.Parse(body)
		staleness := counts.Get("as_of.staleness_seconds")
		return body, staleness.Type == gjson.Number && staleness.Float() < elapsed.Seconds()
	})
	return counts
}

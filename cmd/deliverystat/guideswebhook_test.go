package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/e2e/guide"
)

// webhookProgram is how the tour and the guides start examples/webhook.
const webhookProgram = "go run ./examples/webhook"

// buildWebhook returns the command with a binary in place of "go run", which needs the checkout.
func buildWebhook(t *testing.T, command string) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "webhook")
	output, err := exec.CommandContext(t.Context(), "go", "build", "-o", binary, "../../examples/webhook").CombinedOutput()
	require.NoError(t, err, "%s", output)
	return strings.Replace(command, webhookProgram, strconv.Quote(binary), 1)
}

// webhookRun is the example while it runs in a terminal.
type webhookRun struct {
	t        *testing.T
	out, log clitest.Buffer
	printed  string // what the page has shown of out
}

// startWebhook runs a shell until the test ends.
func startWebhook(t *testing.T, shell *exec.Cmd) *webhookRun {
	t.Helper()
	w := &webhookRun{t: t}
	shell.Stdout, shell.Stderr = &w.out, &w.log
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // so that the whole pipeline ends
	shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) }
	require.NoError(t, shell.Start())
	t.Cleanup(func() { _ = shell.Wait() }) // It was killed.
	return w
}

// await waits until the output is what the page has shown before, and then more.
func (w *webhookRun) await(more string) {
	w.t.Helper()
	w.printed += more
	clitest.Eventually(w.t, "the webhook prints\n"+w.printed, func() (string, bool) {
		return w.out.String() + w.log.String(), guide.Shows(w.printed, w.out.String())
	})
}

func (w *webhookRun) awaitLines(n int) {
	w.t.Helper()
	clitest.Eventually(w.t, "the webhook prints "+strconv.Itoa(n)+" lines", func() (string, bool) {
		return w.out.String() + w.log.String(), strings.Count(w.out.String(), "\n") == n
	})
}

// receivePosts plays the reader's own service on a port of the page, and returns the bodies of its requests.
func (r *reader) receivePosts(port string) <-chan string {
	bodies := make(chan string, 100)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		body, _ := io.ReadAll(request.Body) // A partial one fails the comparison.
		bodies <- string(body)
	}))
	r.t.Cleanup(server.Close)
	r.addresses[port] = server.Listener.Addr().String()
	return bodies
}

// example returns a block that the test follows by itself.
func (r *reader) example(name string) string {
	r.t.Helper()
	blocks, err := guide.Examples(r.page, name)
	require.NoError(r.t, err)
	r.followed[name] = true
	return blocks[0]
}

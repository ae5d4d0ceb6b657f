// Package terminaltest gives tests a real terminal.
package terminaltest

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/creack/pty"
	"github.com/stretchr/testify/require"
)

// Capture calls run with a pseudo-terminal of some columns, and returns what run has written to it.
func Capture(t *testing.T, columns uint16, run func(tty *os.File)) string {
	t.Helper()
	screen, tty, err := pty.Open()
	require.NoError(t, err)
	defer func() { _ = screen.Close() }() // only read from
	require.NoError(t, pty.Setsize(tty, &pty.Winsize{Cols: columns, Rows: 40}))
	shown := make(chan []byte, 1)
	go func() {
		all, _ := io.ReadAll(screen) // Linux reports the closing of the other end as an error
		shown <- all
	}()
	func() {
		defer func() { require.NoError(t, tty.Close()) }()
		run(tty)
	}()
	return strings.ReplaceAll(string(<-shown), "\r\n", "\n")
}

package terminal

import (
	"cmp"
	"context"
	"io"
	"os"

	"golang.org/x/term"
)

// Is reports whether a standard stream is a terminal.
func Is(stream any) bool { return columns(stream) > 0 }

// columns returns the width of a stream that is a terminal, and otherwise 0.
func columns(stream any) int {
	f, ok := stream.(*os.File)
	if !ok {
		return 0
	}
	width, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0
	}
	return cmp.Or(width, proseWidth) // the terminal of a container can lack a size
}

// Interruptible returns a reader of from that fails when ctx ends. A read of standard input cannot
// be cancelled, so a query that hangs would outlast the timeout. Its goroutine ends with that read.
func Interruptible(ctx context.Context, from io.Reader) io.Reader {
	r, w := io.Pipe()
	go func() {
		stop := context.AfterFunc(ctx, func() { w.CloseWithError(ctx.Err()) })
		defer stop()
		_, err := io.Copy(w, from)
		w.CloseWithError(err)
	}()
	return r
}

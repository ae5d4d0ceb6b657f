package terminal

import (
	"context"
	"io"
	"os"
)

// Is reports whether a standard stream is a terminal.
func Is(w any) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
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

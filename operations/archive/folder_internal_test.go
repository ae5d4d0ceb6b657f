package archive

import (
	"io/fs"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/operations/exit"
)

// The errors are constructed, because the tests may run as root and the disk is not full.
func TestFolderErrorsNameTheFix(t *testing.T) {
	for cause, want := range map[syscall.Errno]struct {
		text string
		code int
	}{
		syscall.ENOSPC:  {"the disk of /books is full", exit.CheckFailed},
		syscall.EDQUOT:  {"the disk of /books is full", exit.CheckFailed},
		syscall.EACCES:  {"has no permission to write to /books", exit.Usage},
		syscall.EROFS:   {"has no permission to write to /books", exit.Usage},
		syscall.ENOTDIR: {"/books is not a directory", exit.Usage},
	} {
		err := explainDiskError("/books", &fs.PathError{Op: "open", Path: "/books/x", Err: cause})
		require.ErrorContains(t, err, want.text)
		require.Equal(t, want.code, exit.Code(err))
	}
}

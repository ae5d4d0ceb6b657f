package plaintext_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/plaintext"
)

func TestPrintableReturnsOneLine(t *testing.T) {
	t.Parallel()
	require.Equal(t, "called the courier, 10 min", plaintext.Printable(" called\r\nthe\tcourier,\u2028 10\u00a0min\x00\x1b \xff"))
	require.Equal(t, "<b>=1+1</b>", plaintext.Printable("<b>=1+1</b>"))
	require.Equal(t, "가", plaintext.Printable("\u1100\u1161"), "as macOS writes it")
}

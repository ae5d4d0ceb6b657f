package terminal_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/terminal"
	"deliverystat/internal/terminal/terminaltest"
)

func onTerminal(t *testing.T, columns uint16, report func(*terminal.Printer)) string {
	t.Helper()
	return terminaltest.Capture(t, columns, func(tty *os.File) { report(terminal.NewPrinter(tty)) })
}

func inPipe(report func(*terminal.Printer)) string {
	var b strings.Builder
	report(terminal.NewPrinter(&b))
	return b.String()
}

func TestProseWrapsOnlyOnATerminalAndACommandNever(t *testing.T) {
	report := func(p *terminal.Printer) {
		p.Gap()
		p.Line("problem: %s", "no processor is running, so the counts stand still")
		p.Run("deliverystat serve --kafka-brokers=localhost:9092")
		p.Gap()
		p.Gap()
		p.Line("  short")
		p.Gap()
	}
	const rest = "    run: deliverystat serve --kafka-brokers=localhost:9092\n\n  short\n"

	require.Equal(t, "problem: no processor is running, so\n    the counts stand still\n"+rest, onTerminal(t, 40, report))
	require.Equal(t, "problem: no processor is running, so the counts stand still\n"+rest, inPipe(report))
}

func TestProseIsAtMost120ColumnsWide(t *testing.T) {
	for _, columns := range []uint16{0, 250} {
		got := onTerminal(t, columns, func(p *terminal.Printer) { p.Line("%s", strings.Repeat("12345678 ", 14)+"end") })

		require.Equal(t, strings.Repeat("12345678 ", 12)+"12345678\n    12345678 end\n", got)
	}
}

func TestTheWidestColumnWraps(t *testing.T) {
	report := func(p *terminal.Printer) {
		p.Table([][]string{{"REGION", "N", "NOTE"}, {"서울", "12", "the profile does not list this status"}, {"busan", "3", ""}})
	}

	require.Equal(t, `REGION  N   NOTE
서울    12  the profile does not list
            this status
busan   3
`, onTerminal(t, 40, report))
	require.Equal(t, `REGION  N   NOTE
서울    12  the profile does not list this status
busan   3
`, inPipe(report))
}

func TestColumnsOfNumbersContinueInAnotherTable(t *testing.T) {
	report := func(p *terminal.Printer) {
		p.Numbers([][]string{{"REGION", "CREATED", "PICKUP_REQUESTED", "PICKED_UP"}, {"jeju", "1,200", "3", "45"}})
	}

	require.Equal(t, `REGION  CREATED  PICKUP_REQUESTED
jeju      1,200                 3

REGION  PICKED_UP
jeju           45
`, onTerminal(t, 40, report))
	require.Equal(t, `REGION  CREATED  PICKUP_REQUESTED  PICKED_UP
jeju      1,200                 3         45
`, inPipe(report))
}

func TestAListIsCutOnlyOnATerminalWithoutAll(t *testing.T) {
	var rows [][]string
	for i := range 40 {
		rows = append(rows, []string{fmt.Sprint("D-", i+1)})
	}
	report := func(p *terminal.Printer) { p.List([]string{"DELIVERY"}, rows) }

	require.True(t, strings.HasSuffix(onTerminal(t, 120, report), "\nD-15\nand 25 more, which --all shows\n"))
	require.True(t, strings.HasSuffix(inPipe(report), "\nD-40\n"))
	require.Equal(t, inPipe(report), onTerminal(t, 120, func(p *terminal.Printer) {
		p.All = true
		report(p)
	}))
}

func TestStoredTextIsEscaped(t *testing.T) {
	const stored, shown = "a\x1b[2J\n\u009b\u202e\xff\t김", `a\x1b[2J\n\u009b\u202e\xff\t김`

	got := inPipe(func(p *terminal.Printer) {
		p.Line("by %s", stored)
		p.Run(stored)
		p.Table([][]string{{stored}})
		p.Numbers([][]string{{stored, "1"}})
	})

	require.Equal(t, "by "+shown+"\n    run: "+shown+"\n"+shown+"\n"+shown+"  1\n", got)
}

func FuzzNoControlCharacterIsPrinted(f *testing.F) {
	for _, seed := range []string{"plain", "\x1b]0;title\a", "\u009b31m\x7f", "\u202e\U000e0041", "\xff\"\\"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, stored string) {
		line := inPipe(func(p *terminal.Printer) { p.Line("%s", stored) })
		encoded := inPipe(func(p *terminal.Printer) { p.JSON(stored) })

		for _, printed := range []string{line, encoded} {
			require.True(t, utf8.ValidString(printed))
			for _, r := range strings.TrimSuffix(printed, "\n") {
				require.False(t, unicode.In(r, unicode.Cc, unicode.Bidi_Control), "%q", printed)
			}
		}
		var decoded string
		require.NoError(t, json.Unmarshal([]byte(encoded), &decoded))
		require.Equal(t, string([]rune(stored)), decoded)
	})
}

package profile_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/e2e/guide"
)

func TestProfileCheckNamesAllErrors(t *testing.T) {
	path := filepath.Join(t.TempDir(), "mine.yaml")
	clitest.WriteFile(t, path, "name: Mine\nlifecycle:\n  - {name: new}\naliases: {접수: NEW}\nevent: {delivery_id: a|b, status: s, occurred_at: at}\n")

	got := clitest.Invoke(t, "profile", "check", path)

	require.Equal(t, 1, got.Code)
	require.Equal(t, []string{
		path + `:1: name "Mine" is not 1 to 64 characters of [a-z][a-z0-9-]*`,
		path + `:3: status name "new" is not 1 to 256 bytes of [A-Z][A-Z0-9_]*`,
		path + `:4: alias 접수 maps to NEW, which is not a status of the lifecycle`,
		path + `:5: delivery_id: path "a|b" contains '|': a path is a dot-separated list of names, as in data.items.0.id; escape the character with a backslash to use it in a name`,
	}, strings.Split(strings.TrimSpace(got.Stdout), "\n"))
	require.Equal(t, []string{"deliverystat: profile " + path + " is invalid: 4 errors"}, got.Lines())
}

func TestProfileCheckNamesAFileThatIsNotThere(t *testing.T) {
	got := clitest.Invoke(t, "profile", "check", "/none/at/all.yaml")

	require.Equal(t, 2, got.Code)
	require.Len(t, got.Lines(), 1)
	require.Contains(t, got.Stderr, "open /none/at/all.yaml: no such file or directory")

	got = clitest.Invoke(t, "profile", "check", "korean", "--sample=/none/at/all.jsonl")
	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, "--sample: open /none/at/all.jsonl")
}

func TestProfileCheckShowsWhatASampleIsReadAs(t *testing.T) {
	path := filepath.Join(t.TempDir(), "sample.jsonl")
	clitest.WriteFile(t, path, strings.Join([]string{
		`{"delivery_id":"D-1","status":"배차완료","occurred_at":"2026-11-30T10:00:00+09:00","event_id":"e","sequence":4,"region":"서울"}`,
		``,
		`{"delivery_id":"D-1","status":"DELIVERED","occurred_at":1796000400}`,
		`null`,
		`{"delivery_id":"D-1","status":"DELIVERED","occurred_at":"2026-11-30T10:00:00"}`,
	}, "\n"))

	got := clitest.Invoke(t, "profile", "check", "korean", "--sample="+path)

	require.Equal(t, 1, got.Code)
	require.Equal(t, []string{"deliverystat: 1 of 4 records were rejected"}, got.Lines())
	_, shown, _ := strings.Cut(got.Stdout, "the native format\n")
	require.Equal(t, strings.Join([]string{
		`line 1: D-1 ASSIGNED at 2026-11-30T01:00:00Z, sent as 배차완료, event_id e, sequence 4, region 서울`,
		`line 3: D-1 DELIVERED at 2026-11-30T01:00:00Z`,
		`line 4: ignored`,
		`4 records: 2 events, 1 ignored, 1 rejected`,
		`    invalid_time: 1, the first in line 5: DETAIL`,
		``,
	}, "\n"), regexp.MustCompile(`(line 5: ).*`).ReplaceAllString(shown, "${1}DETAIL"))

	good := clitest.Invoke(t, "profile", "check", "built-in")
	require.Equal(t, 0, good.Code)
	require.Empty(t, good.Stderr)
	require.Contains(t, good.Stdout, "profile built-in, lifecycle ")
}

// A file with one error in thousands of records has one line that says so.
func TestProfileCheckNamesTheSettingForTheNullsOfDMS(t *testing.T) {
	profile, sample := filepath.Join(t.TempDir(), "mine.yaml"), filepath.Join(t.TempDir(), "sample.jsonl")
	for _, event := range []string{"{delivery_id: id, status: state, occurred_at: $commit}", "{delivery_id: data.id, status: data.state, occurred_at: metadata.timestamp}"} {
		for column, isNamed := range map[string]bool{``: true, `,"deleted_at":null`: false} {
			clitest.WriteFile(t, profile, "name: mine\nevent: "+event)
			clitest.WriteFile(t, sample, `{"data":{"id":"P1","state":"CREATED"`+column+`},`+
				`"metadata":{"record-type":"data","operation":"insert","timestamp":"2026-03-14T10:00:00Z"}}`)

			got := clitest.Invoke(t, "profile", "check", profile, "--sample="+sample)

			require.Equal(t, 0, got.Code, got.Stderr)
			require.Equal(t, isNamed, strings.Contains(got.Stdout, "set IncludeNullAndEmpty on its endpoint"), got.Stdout)
		}
	}
}

func TestProfileCheckSumsUpASample(t *testing.T) {
	path := filepath.Join(t.TempDir(), "sample.jsonl")
	clitest.WriteFile(t, path, strings.Repeat(`{"delivery_id":"D-1","status":"Unterwegs","occurred_at":"2026-11-30T10:00:00Z"}`+"\n", 50)+
		strings.Repeat("{'delivery_id':'D-1'}\n", 5000))

	got := clitest.Invoke(t, "profile", "check", "built-in", "--sample="+path)

	require.Equal(t, 1, got.Code)
	_, shown, _ := strings.Cut(got.Stdout, "the native format\n")
	lines := strings.Split(strings.TrimSpace(shown), "\n")
	require.Len(t, lines, 24)
	require.Equal(t, []string{
		`5050 records: 50 events, 0 ignored, 5000 rejected`,
		`    unreadable: 5000, the first in line 51: value is not valid JSON: invalid character '\'' looking for beginning of object key string; ` +
			`JSON strings need double quotes (in Python, use json.dumps instead of print)`,
		`Unrecognized statuses are counted as UNKNOWN (1 of them), unless they follow an outcome; map them in a profile (--profile, see profile propose):`,
		`    "Unterwegs": 50, the first in line 1`,
	}, lines[20:])

	// Unknown statuses are an error only with --fail-on-unknown.
	clitest.WriteFile(t, path, `{"delivery_id":"D-1","status":"Unterwegs","occurred_at":"2026-11-30T10:00:00Z"}`)
	require.Equal(t, 0, clitest.Invoke(t, "profile", "check", "built-in", "--sample="+path).Code)
	got = clitest.Invoke(t, "profile", "check", "built-in", "--sample="+path, "--fail-on-unknown")
	require.Equal(t, 1, got.Code)
	require.Equal(t, []string{"deliverystat: 1 status is not in the profile"}, got.Lines())
}

// What is no file of events is said once, before anything is started.
func TestAFileWithoutEventsIsNamed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "events.xlsx")
	clitest.WriteFile(t, path, "PK\x03\x04 and so on")
	want := path + ": the file is an Excel workbook or a ZIP archive: save the sheet as CSV (UTF-8), or extract the archive"

	got := clitest.Invoke(t, "profile", "check", "built-in", "--sample="+path)
	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{"deliverystat: --sample: " + want}, got.Lines())

	got = clitest.Invoke(t, "demo", "--events="+path, "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0")
	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{"deliverystat: --events: " + want}, got.Lines())
}

// docs/reference/profiles.md shows how to write a profile: what it shows is one, and reads
// the event that it shows.
func TestTheProfileOfTheManualIsValid(t *testing.T) {
	block := func(name string) string {
		blocks, err := guide.Examples("../../../../docs/reference/profiles.md", name)
		require.NoError(t, err)
		return blocks[0]
	}
	dir := t.TempDir()
	profile, sample := filepath.Join(dir, "acme.yaml"), filepath.Join(dir, "sample.jsonl")
	clitest.WriteFile(t, profile, block("profile"))
	clitest.WriteFile(t, sample, block("event"))

	got := clitest.Invoke(t, "profile", "check", profile, "--sample="+sample)

	require.Equal(t, 0, got.Code, got.Stderr+got.Stdout)
	require.Contains(t, got.Stdout, "\nline 1: 7731 ON_THE_WAY at 2026-11-30T01:05:00Z, sent as 배달중, event_id e-9, region seoul\n")
}

func TestProfileCheckRejectsTimesAheadOfTheirRecords(t *testing.T) {
	path := filepath.Join(t.TempDir(), "sample.jsonl")
	clitest.WriteFile(t, path, "CreateTime:1773478800000\tD-1\t"+`{"delivery_id":"D-1","status":"CREATED","occurred_at":"2026-03-14T10:00:00Z"}`+"\n")

	got := clitest.Invoke(t, "profile", "check", "built-in", "--sample="+path)

	require.Equal(t, 1, got.Code)
	require.Regexp(t, `0 events, 0 ignored, 1 rejected\n +future: 1, .*set zone`, got.Stdout)
}

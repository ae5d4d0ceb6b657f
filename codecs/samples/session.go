package samples

import (
	"regexp"
	"slices"
	"strings"
)

// prompts are those of SQL*Plus, mysql, sqlite3, sqlcmd and psql.
const prompts = `(SQL>|mysql>|MariaDB \[[^\]]*\]>|sqlite>|\d+>|\w+[=(-][#>]) `

var (
	query       = regexp.MustCompile(`^` + prompts + `|(?i)^\s*(select( +[^\s,;|]| *$)|with +\w+ +as *\()`)
	queryGoesOn = regexp.MustCompile(`(?i)^\s*(->|\.\.\.>|\d+\*?  |(from|where|and|or|order by|group by|(left |inner )?join|limit|union)\s)`)
	remark      = regexp.MustCompile(`^` + prompts + `|^\s*(\(\d+ (rows?|row\(s\))( affected)?\)$|\(\d+개 행.*\)$|(\d+|no) (rows?|record\(s\)) (selected|in set)|\d+ ?(개의 )?행이 선택|` +
		`[A-Z][a-z]+( [a-z]+)* is (on|off)\.$|(Time|Elapsed|Completion time|Run Time): +(real )?\d)`)
)

// maskQueries replaces the prompts and the echoed queries of a database client with blanks. A query has
// commas and names, like a header row.
func maskQueries(head []string) {
	open, inList := false, false
	for i, line := range head {
		masked := query.MatchString(line) || open && (inList || queryGoesOn.MatchString(line))
		end := strings.ToLower(strings.TrimSpace(line))
		open, inList = masked && !strings.HasSuffix(end, ";"), strings.HasSuffix(end, ",") || strings.HasSuffix(end, "select")
		if masked {
			head[i] = strings.Repeat(" ", len(line))
		}
	}
}

// isRemark reports whether text is a prompt, or what a client prints after the rows.
func isRemark(text string) bool { return strings.Contains(text, " ") && remark.MatchString(text) }

// isOmission reports whether a row stands for the rows that DuckDB, Polars or Spark do not show.
func isOmission(row []string) bool {
	return strings.HasPrefix(row[0], "only showing top ") || filled(row) > 1 && !slices.ContainsFunc(row, func(cell string) bool {
		return cell != "" && cell != "·" && cell != "…" && cell != "⋮"
	})
}

var (
	markup = regexp.MustCompile(`(?i)^\s*<(\?xml|!doctype|html|table|tr|resultset)\b`)
	insert = regexp.MustCompile(`(?i)^(insert into \S+ *(\(|values)|-- (mysql|mariadb|postgresql database) dump)`)
)

// otherLanguage returns an error for the exports that are not read, but would pass for a table.
func otherLanguage(head []string) error {
	switch {
	case slices.ContainsFunc(head[:min(len(head), 3)], markup.MatchString):
		return fileError("the file is XML or HTML: export the rows as CSV or JSON")
	case slices.ContainsFunc(head[:min(len(head), enoughLines)], insert.MatchString):
		return fileError("the file holds SQL statements: export the rows as CSV or JSON")
	}
	return nil
}

// clientError matches the errors of psql, mysql, sqlite3, sqlcmd, SQL*Plus and Db2.
var clientError = regexp.MustCompile(`^(psql:\S* )?((ERROR|FATAL|[Ee]rror):( |$)|server closed the connection|` +
	`connection to server was lost|ERROR (\d+ \(|at line \d)|(Runtime|Parse) error\b|` +
	`Msg \d+, Level \d|Sqlcmd: Error|(ORA|SP2|TNS)-\d+: |SQL\d+N )`)

// checkClientError returns an error if a line is the error of a database client, after which rows are missing.
func checkClientError(line string, number int64) error {
	if !clientError.MatchString(line) {
		return nil
	}
	return fileError("line %d is an error of the database client, so the file is incomplete: %.200q", number, line)
}

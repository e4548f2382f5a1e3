package backup

import (
	"regexp"

	"herald/internal/redis/rdb"
)

// mistaken recognizes, by their beginning, files that people take for an export. The first match counts.
var mistaken = []struct {
	start *regexp.Regexp
	cause string
}{
	{regexp.MustCompile(`^\x1f\x{fffd}`), "is compressed with gzip: pipe it through gunzip"},
	{regexp.MustCompile(`^PK\x03\x04`), "is a ZIP archive or a spreadsheet, not JSON Lines"},
	{rdb.Header, "is a dump of Redis, which only Redis can load"},
	{regexp.MustCompile(`^(\{\x00|\x00\{)`), "is UTF-16 without a byte order mark: save it as UTF-8"},
	{regexp.MustCompile(`^\s*\[`), "is a JSON array, not JSON Lines: convert it with jq -c '.[]'"},
	{regexp.MustCompile(`^\s*\{[^\n]*\}[ \t]*\r+\{`), "has CR line ends: save it with LF or CRLF"},
	{regexp.MustCompile(`^\s*\{[ \t]*[\r\n]`), "has a record on several lines: convert it with jq -c ."},
	{regexp.MustCompile(`^\s*\{[^\r\n]*?\}[ \t,]*\{`), "has several records on one line: each needs its own"},
	{regexp.MustCompile(`(?i)^\s*(jsonb?_\w+|row_to_json)[(\s]`), "begins with the name of a column: add -N to mysql, or -At to psql"},
	{regexp.MustCompile(`(?i)^\s*[^\r\n{]*(title|message|text|body|subject)[^\r\n{]*` + separator), csvOfNotifications},
	{regexp.MustCompile(`(?i)^\s*[^\r\n{]*(topic\w*"?` + separator + `|` + separator + ` ?"?topic)`), csvOfMembers},
	{regexp.MustCompile(`^\s*[\pL\d"][^\r\n{]*` + separator), csvOfNotifications + "; docs/export.md has the records of memberships, contacts and preferences"},
}

const (
	separator = `[,;\t|]`

	csv                = "looks like CSV, not JSON Lines: convert each row to a record such as "
	csvOfMembers       = csv + `{"type":"member","topic":"news","userId":"ana"}`
	csvOfNotifications = csv + `{"type":"notification","userId":"ana","sentAt":"2026-11-03T09:15:00Z","message":{"title":"Hi"},"read":true}` +
		"; examples/backend has queries that write these from PostgreSQL and MySQL"
)

// mistakenFor returns what is wrong with a file that begins so, or "".
func mistakenFor(start []byte) string {
	for _, m := range mistaken {
		if m.start.Match(start) {
			return m.cause
		}
	}
	return ""
}

// ownMessage matches what an export prints on standard error, which 2>&1 and docker run -t put into the file.
var ownMessage = regexp.MustCompile(`^(Exported \d|gateway: warning: )`)

package backup

import (
	"bytes"
	"encoding/json"
	"fmt"

	"herald/internal/base/plural"
)

const undoubleAdvice = "add --raw to mysql, or with psql use SELECT instead of COPY"

// hasDoubledBackslashes reports whether a line looks like JSON in which a program has escaped each backslash a second
// time.
func hasDoubledBackslashes(text []byte) bool {
	pairs := bytes.Count(text, []byte(`\\`))
	if pairs == 0 || 2*pairs != bytes.Count(text, []byte(`\`)) {
		return false
	}

	return json.Valid(bytes.ReplaceAll(text, []byte(`\\`), []byte(`\`)))
}

// escapeCheck detects a file whose backslashes were doubled, although its lines are valid JSON. No single line can
// prove that, because a text such as C:\\new may be intended. But a single line whose backslashes are not all doubled
// proves that the file is fine.
type escapeCheck struct {
	doubled   int64
	disproved bool
}

func (c *escapeCheck) add(text []byte) {
	switch {
	case c.disproved || bytes.IndexByte(text, '\\') < 0:
	case hasDoubledBackslashes(text):
		c.doubled++
	default:
		c.disproved = true
	}
}

func (c *escapeCheck) warnings() []string {
	if c.disproved || c.doubled == 0 {
		return nil
	}

	return []string{fmt.Sprintf(`every backslash seems to be doubled (in %s), so the inbox shows \n instead of a line break: %s`,
		plural.Count(c.doubled, typeNotification), undoubleAdvice)}
}

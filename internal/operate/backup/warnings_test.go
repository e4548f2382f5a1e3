package backup

import (
	"fmt"
	"strings"
	"testing"

	"herald/internal/testing/redistest"
)

func TestAnImportWarnsAsTheAPIDoes(t *testing.T) {
	t.Parallel()
	b := open(redistest.StartAlone(t).Client(), "")
	const spaced = `{"type":"member","topic":"a","userId":" ana "}` + "\n"
	var many string
	for i := range maxWarnings + 2 {
		many += fmt.Sprintf(`{"type":"member","topic":"a","userId":"%d "}`+"\n", i)
	}
	for _, c := range []struct {
		lines, last string
		count       int
	}{
		{spaced + spaced, `userId: " ana " begins or ends with a space`, 1},
		{`{"type":"member","topic":"a,b","userId":"ana"}`, `topic: "a,b" contains a comma`, 1},
		{`{"type":"contact","userId":"\ufeffana","contact":{"email":"ana@example.com"}}`, "invisible character", 1},
		{`{"type":"contact","userId":"ana","contact":{"email":"ana@gmail"}}`, `user "ana": the domain of email has no dot`, 1},
		{`{"type":"preferences","userId":"ana ","preferences":{"muted":["a,b"]}}`, "looks like a list", 2},
		{many, "and 2 more", maxWarnings + 1},
		{ana + muted + `{"type":"member","topic":"a","userId":"cn=ana,dc=acme"}`, "", 0},
	} {
		_, err := b.Import(t.Context(), strings.NewReader(header+c.lines+"\n"+end))
		if got := b.Warnings(); err != nil || len(got) != c.count || c.count > 0 && !strings.Contains(got[c.count-1], c.last) {
			t.Errorf("%s: %q, %v", c.lines, got, err)
		}
	}
}

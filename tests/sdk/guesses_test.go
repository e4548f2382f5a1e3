package sdk_test

import (
	"testing"

	"herald/internal/testing/redistest"
)

// guessedRequests are what a filter with kind, and an edit with email, must send.
const guessedRequests = `/notifications?about=i&kind=a
/users/u/notifications?about=i&kind=b&kind=a
/notifications?about=i&ref=r&kind=a {"message":1,"email":{"html":"h"}}
/users/u/inbox/read {"kinds":["a"]}
/users/u/inbox/counts?kind=a
/topics/t/members {"add":[]}
`

func TestGuessesInNodeWorkOrFailClearly(t *testing.T) {
	t.Parallel()
	expectRequests(t, guessedRequests+"/users/u\n/users/u\n", redistest.Require(t, "node"), "testdata/guesses.mjs")
}

func TestGuessesInPythonWorkOrFailClearly(t *testing.T) {
	t.Parallel()
	expectRequests(t, guessedRequests, python(t), "-B", "testdata/guesses.py")
}

package sdk

import (
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestKindNarrowsAFilterAndEachWarningIsLoggedOnce(t *testing.T) {
	var requests, output strings.Builder
	warning := rand.Text()

	defer log.SetOutput(log.Writer())
	log.SetOutput(&output)

	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintln(&requests, r.URL.RawQuery, string(body))
		fmt.Fprintf(w, `{"warnings":[%q]}`, warning)
	}))
	defer gateway.Close()

	c, err := New(gateway.URL, "key", Options{})
	if err != nil {
		t.Fatal(err)
	}

	_, _ = c.RecallAbout(t.Context(), "i", RecallFilter{Kind: new("a"), Kinds: []string{"b"}})
	_, _ = c.UpdateAbout(t.Context(), "i", "r", 1, UpdateFilter{Kind: new("a")})
	_, _ = c.MarkRead(t.Context(), "u", ReadSelection{Kind: new("a")})
	_, _ = c.CountInbox(t.Context(), "u", Selection{Kind: "a"})

	want := "about=i&kind=b&kind=a \nabout=i&kind=a&ref=r {\"message\":1}\n {\"kinds\":[\"a\"]}\nkind=a \n"
	if requests.String() != want {
		t.Errorf("the requests are\n%swant\n%s", &requests, want)
	}
	if strings.Count(output.String(), warning) != 1 {
		t.Errorf("the log has: %s", &output)
	}
}

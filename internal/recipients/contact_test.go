package recipients

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"herald/internal/notify"
)

func TestParseContact(t *testing.T) {
	for body, want := range map[string]Contact{
		`{"email":" Ana+x@example.com\n","locale":"pt_BR"}`:                    {Email: "Ana+x@example.com", Locale: "pt-BR"},
		`{"email":"a@b.c","locale":"de_DE.UTF-8","timezone":" europe/berlin"}`: {Email: "a@b.c", Locale: "de-DE", Timezone: "Europe/Berlin"},
		`{"email":"a@b.c","locale":"C","timezone":null}`:                       {Email: "a@b.c"},
		`{"email":"jörg@bücher.example","locale":null}`:                        {Email: "jörg@bücher.example"},
	} {
		if got, err := ParseContact([]byte(body)); got != want || err != nil {
			t.Errorf("%s: %+v, %v", body, got, err)
		}
	}
	for body, field := range map[string]string{
		`[]`: "", `{}`: "email", `{"email":1}`: "email", `{"email":"ana"}`: "email", `{"email":"Ana <a@b.c>"}`: "email", `{"email":"a@b.c,d@e.f"}`: "email",
		`{"email":"a@b.c\r\nBcc: d@e.f"}`: "email", `{"email":"a@[127.0.0.1]"}`: "email", `{"email":"a@b.c","email":"d@e.f"}`: "email",
		`{"email":"` + strings.Repeat("a", 251) + `@b.c"}`: "email",
		`{"email":"a@b.c","timezone":"Berlin"}`:            "timezone", `{"email":"a@b.c","timezone":2}`: "timezone",
		`{"email":"a@b.c","locale":"German"}`: "locale", `{"email":"a@b.c","linkKey":"x"}`: "linkKey",
	} {
		_, err := ParseContact([]byte(body))
		if e, ok := errors.AsType[*notify.FieldError](err); !ok || e.Field != field {
			t.Errorf("%s: %v, want an error about %q", body, err, field)
		}
	}
}

func FuzzParseContact(f *testing.F) {
	f.Add([]byte(`{"email":"ana@example.com","locale":"de"}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		c, err := ParseContact(body)
		if err != nil {
			return
		}
		text, _ := json.Marshal(c)
		if again, err := ParseContact(text); again != c || err != nil || strings.ContainsAny(c.Email+c.Locale, "\r\n <>,") {
			t.Errorf("%+v, then %+v, %v", c, again, err)
		}
	})
}

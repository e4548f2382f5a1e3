package display

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/notify"
)

func TestActors(t *testing.T) {
	for _, c := range []struct {
		names        string
		total        int
		locale, want string
	}{
		{"Ana", 1, "", "Ana"},
		{"Ana,Bo,Cy", 3, "it", "Ana, Bo and Cy"},
		{"Ana,,Cy", 3, "fr-BE", "Ana, Cy et 1 autre personne"},
		{"Ana,Bo,Cy", 1000, "en", "Ana, Bo and 998+ others"},
		{"عمر,Bo", 2, "en", "\u2068عمر\u2069 and Bo"},
		{",", 2, "en", ""},
	} {
		var actors []notify.Actor
		for name := range strings.SplitSeq(c.names, ",") {
			actors = append(actors, notify.Actor{Name: name})
		}

		if got := Actors(actors, c.total, c.locale, strings.TrimSpace); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestTheWordsAreThoseOfTheInbox(t *testing.T) {
	files, _ := filepath.Glob("../../../web/inbox/lang/*.js")

	for _, file := range append(files, "../../../web/inbox/words.js") {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		w := listWordsFor(strings.TrimSuffix(filepath.Base(file), ".js"))
		want := []string{"comma: '" + w.Comma + "'", "and: '" + w.And + "'"}
		for _, phrase := range w.Others {
			want = append(want, "'"+strings.Replace(phrase, "#", "{n}", 1)+"'")
		}
		for _, text := range want {
			if !strings.Contains(string(source), text) {
				t.Errorf("%s lacks %s", file, text)
			}
		}
	}
}

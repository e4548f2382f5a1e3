package email

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// Page embeds Words, so an operator's template may use any of these, also those of the unsubscribe page.
func TestTemplatesKeepTheReleasedTexts(t *testing.T) {
	const fields = "Lang Dir Untitled Open Reason Unsubscribe Question Explanation Done Invalid Failed Essential"

	for field := range strings.FieldsSeq(fields) {
		r := renderWith(t, map[string]string{"subject.txt": "[{{." + field + "}}]"}, `{"title":"Hi"}`)
		if !regexp.MustCompile(`^\[.+\]$`).MatchString(r.Subject) {
			t.Errorf(".%s gives %q", field, r.Subject)
		}
	}
}

// vocabulary has, for each language, the phrases with its words for e-mail and notification that look like a synonym,
// and the synonyms.
var vocabulary = map[string]struct{ allowed, synonyms string }{
	"en":      {`email`, `\b(e?mail|message|alert)`},
	"de":      {`e-mail|benachrichtig`, `mail|mitteilung|nachricht|meldung`},
	"fr":      {`e-mail`, `mail|courriel|courrier|message|alerte`},
	"es":      {``, `mail|correos? electrónico|mensaje|aviso|alerta`},
	"pt":      {`e-mail`, `mail|correio|mensage|aviso|alerta`},
	"ja":      {`お知らせし`, `eメール|電子メール|メッセージ|お知らせ`},
	"zh":      {``, `电子邮件|电邮|消息`},
	"zh-Hant": {`電子郵件`, `郵件|電郵|訊息`},
	"ar":      {`بريد (ال)?إلكتروني|بريدًا إلكترونيًا|رسائل (ال)?بريد (ال)?إلكتروني`, `بريد|رسالة|رسالت|رسائل|تنبيه`},
}

// scriptText matches the name and the string of a text in a script.
var scriptText = regexp.MustCompile(`([\w-]+)'?: '((?:[^'\\\n]|\\.)*)'`)

func TestReadersGetOneWordForEmailAndOneForNotification(t *testing.T) {
	for _, w := range languages {
		words := vocabulary[w.Lang]
		allowed, synonyms := regexp.MustCompile(words.allowed), regexp.MustCompile(words.synonyms)

		for source, texts := range readersTexts(t, w) {
			for _, text := range texts {
				rest := allowed.ReplaceAllString(strings.ToLower(text), "")
				if synonym := synonyms.FindString(rest); synonym != "" {
					t.Errorf("%s, %s: %q in %q", w.Lang, source, synonym, text)
				}
			}
		}
	}
}

// readersTexts returns a language's texts by source. It leaves out the severities' names, and what only templates of
// release 0.7.0 show, which must give the same e-mail.
func readersTexts(t *testing.T, w *Words) map[string][]string {
	t.Helper()

	valuesOf := func(words any) (texts []string) {
		for _, match := range regexp.MustCompile(`:"([^"]*)"`).FindAllStringSubmatch(fmt.Sprintf("%#v", words), -1) {
			texts = append(texts, match[1])
		}

		return texts
	}

	mail := w.Email
	mail.Severities = nil
	mail.Important = nil
	mail.EssentialReason = ""

	texts := map[string][]string{
		"top":   {w.Untitled, w.Question, w.Explanation, w.Done, w.Essential},
		"page":  valuesOf(w.Page),
		"email": valuesOf(mail),
	}

	bell := []string{"lang/" + w.Lang + ".js"}
	if w.Lang == "en" {
		bell = []string{"words.js", "triage-words.js"}
	}

	for _, name := range append(bell, "preferences/texts/"+w.Lang+".js") {
		script, err := os.ReadFile("../../../web/inbox/" + name)
		if err != nil {
			t.Fatal(err)
		}

		for _, match := range scriptText.FindAllStringSubmatch(string(script), -1) {
			if match[1] != "warning" {
				texts[name] = append(texts[name], match[2])
			}
		}
		if len(texts[name]) == 0 {
			t.Errorf("%s has no texts", name)
		}
	}

	return texts
}

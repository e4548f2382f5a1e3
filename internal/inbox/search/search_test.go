package search

import (
	"encoding/json"
	"testing"
	"unicode/utf8"
)

func frameOf(message string) string {
	return `{"type":"notification","id":7,"kind":"billing","group":{"key":"post","actors":[{"id":"u9","name":"Zoë"}]},"message":` + message + `}`
}

func TestMatch(t *testing.T) {
	for _, row := range []struct {
		message        string
		found, missing []string
	}{
		{`{"title":"Café","text":"is open","url":"/menu"}`, []string{"", " ", "OPEN cafe", "cafe\u0301", "zoe af"}, []string{"cafe shut", "cafeis", "menu", "title", "billing", "u9", "post", ".*"}},
		{`{"body":"Hello","translations":{"fr":7,"de":{"title":"Grüße","url":"/heim"}}}`, []string{"hello GRUSSE"}, []string{"heim", "de"}},
		{`{"title":5,"text":"a\n\u00e9t\u00e9","data":{"title":"secret"}}`, []string{"ete"}, []string{"5", "u00e9", "secret"}},
		{`["list"]`, []string{"zoe"}, []string{"list"}},
		{`"İzmir ılık Łódź ΟΔΌΣ it’s"`, []string{"izmir ILIK lodz οδος it's"}, nil},
		{`"新しいガイドとＰＤＦ、ﾊﾟﾝ"`, []string{"ｶﾞｲﾄﾞ", "pdf\u3000パン", "カ\u3099イ", "新"}, []string{"カイト", "カ", "ハ", "バン"}},
		{`"أَرْسَلَ مُحَمَّد الفـــاتورة ٤٢"`, []string{"ارسل محمد", "فاتوره", "مـحـمِد", "\u200f42"}, []string{"محمود"}},
		{`"Ana moved the release plan to 1234"`, []string{`"release plan"`, "#1234", "@ana", "plan,", "“release plan”", "„plan“", "« plan »", "(plan).", "[1234]", "<ana>", "¿plan?", "release - plan", "plan…", "`plan`"}, []string{`"plans"`, "#", "...", "🎉", "c++", "c#", "1.234"}},
		{`"C++ and C# in v1.2, by ana@example.com?! 🎉"`, []string{"c++", "(c++),", "c#?", "v1.2.", "<ana@example.com>", "?!", "🎉", `"🎉"`}, []string{"f#", "v1.3", "v12", "bo@example.com", "!?", "👍"}},
		{`"会議の計画 خطة الإصدار"`, []string{"「計画」", "計画、会議。", "（計画）", "計画，会議", "«خطة»", "خطة،", "الإصدار؟"}, []string{"「予定」", "。"}},
		{`"한국 कुल"`, []string{"한", "कुल"}, []string{"하", "कल"}},
	} {
		for _, query := range row.found {
			if !Parse(query).Match(frameOf(row.message)) {
				t.Errorf("%q does not find %s", query, row.message)
			}
		}

		for _, query := range row.missing {
			if Parse(query).Match(frameOf(row.message)) {
				t.Errorf("%q finds %s", query, row.message)
			}
		}
	}
}

func FuzzTextFindsItself(f *testing.F) {
	f.Add(`Ünï ｶﾞ ,"message":"`)

	f.Fuzz(func(t *testing.T, text string) {
		words := Parse(text)
		words.Match(text) // a foreign entry must not panic

		message, _ := json.Marshal(text)
		if utf8.ValidString(text) && !words.Match(frameOf(string(message))) {
			t.Errorf("%q does not find itself", text)
		}
	})
}
